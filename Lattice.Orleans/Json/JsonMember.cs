using System.Reflection;
using Lattice.Client.Core.GrainData;

namespace Lattice.Orleans.Json;

/// <summary>A member of a stored object.</summary>
internal sealed class JsonMember(string name)
{
    public string Name { get; } = name;

    /// <summary>The name with its quotes and the colon.</summary>
    public byte[] Label { get; } = JsonOutput.Label(name);

    public ReadOnlySpan<byte> EncodedName => Label.AsSpan(1, Label.Length - 3);

    public required Position Position { get; init; }

    public required Func<object, object?> GetValue { get; init; }

    /// <summary>Null if only a constructor can set it, or nothing.</summary>
    public Action<object, object?>? SetValue { get; init; }

    /// <summary>The field that <see cref="SetValue"/> assigns; null if it runs code of the application.</summary>
    public FieldInfo? Field { get; init; }

    public bool HasId { get; init; }

    /// <inheritdoc cref="StateMember.FindId"/>
    public string? Id { get; init; }

    /// <summary>Whether it has neither <c>[Id]</c> nor a setter. It may still show a part of the state, such as a private list.</summary>
    public bool IsView { get; init; }

    /// <summary>Null if it is always written.</summary>
    public Predicate<object>? IsWritten { get; init; }

    /// <summary>Whether it is a view without a field of its own.</summary>
    public bool IsComputed => IsView && Field is null;

    public bool IsHidden => Name.StartsWith(Metadata.HiddenMark);

    /// <summary>Returns the name that a member keeps when it becomes a private field, apart from its case.</summary>
    public static string Simplify(string name) => name.TrimStart(Metadata.HiddenMark, '_');

    public static bool AreSimilar(string first, string second) =>
        first.AsSpan().TrimStart("#_").Equals(second.AsSpan().TrimStart("#_"), StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns a stored name as the application writes it.</summary>
    public static string Declared(string name) => name.TrimStart(Metadata.HiddenMark);
}
