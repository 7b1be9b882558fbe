using Lattice.Orleans.Json;

namespace Lattice.Orleans;

/// <summary>
/// Says what the changes of a class or enum mean for its stored values. Members are named as they are stored. The declarations hold for
/// the default serializer.
/// </summary>
/// <typeparam name="T">The class or enum.</typeparam>
public sealed class StoredClass<T>
{
    private readonly ClassChanges _changes;

    internal StoredClass(ClassChanges changes) => _changes = changes;

    /// <summary>Says that a member has a new name, and keeps its values. Silos of earlier versions follow that too.</summary>
    /// <returns>The same object.</returns>
    public StoredClass<T> Renamed(string former, string to)
    {
        _changes.Renamed.Add(Change(former, to));
        return this;
    }

    /// <summary>Says that a member is not the one whose number or position it has taken, and gets none of its values.</summary>
    /// <returns>The same object.</returns>
    public StoredClass<T> Replaced(string former, string by)
    {
        _changes.Replaced.Add(Change(former, by));
        return this;
    }

    /// <summary>Gives up the values of a member that the class lacks. The next write of each state drops them.</summary>
    /// <returns>The same object.</returns>
    public StoredClass<T> Removed(string member)
    {
        ArgumentException.ThrowIfNullOrEmpty(member);
        _changes.Removed.Add(member);
        return this;
    }

    /// <summary>
    /// Converts the value of a member when an object is read that was stored before this call was added. Keep the call, and add later
    /// conversions after it. Earlier versions cannot read the objects that this version writes.
    /// </summary>
    /// <param name="member">The member.</param>
    /// <param name="convert">Gets the stored value, and returns that of the member.</param>
    /// <returns>The same object.</returns>
    public StoredClass<T> Convert<TFormer, TValue>(string member, Func<TFormer, TValue> convert)
    {
        ArgumentException.ThrowIfNullOrEmpty(member);
        return Add(member, convert);
    }

    /// <summary>Like <see cref="Convert"/>, but converts the whole object.</summary>
    /// <typeparam name="TFormer">A class with the former members, and <c>[GenerateSerializer]</c>.</typeparam>
    /// <param name="convert">Gets the stored object, and returns one of the present class.</param>
    /// <returns>The same object.</returns>
    public StoredClass<T> ConvertFrom<TFormer>(Func<TFormer, T> convert) => Add(member: null, convert);

    private static NameChange Change(string former, string later)
    {
        ArgumentException.ThrowIfNullOrEmpty(former);
        ArgumentException.ThrowIfNullOrEmpty(later);
        return new NameChange(former, later);
    }

    private StoredClass<T> Add<TFormer, TResult>(string? member, Func<TFormer, TResult> convert)
    {
        ArgumentNullException.ThrowIfNull(convert);
        if (
            typeof(T).IsEnum
            || (typeof(T).IsAbstract && member is null)
            || typeof(T).IsAssignableTo(typeof(System.Collections.IEnumerable))
        )
        {
            throw new ArgumentException(
                $"{typeof(T)} is an enum, a collection or abstract, and cannot have this conversion. Convert the member that has "
                    + "it, or each "
                    + "derived class.",
                nameof(convert)
            );
        }

        _changes.Conversions.Add(
            new Conversion(member, typeof(TFormer), typeof(TResult), stored => convert(stored is null ? default! : (TFormer)stored))
        );
        return this;
    }
}
