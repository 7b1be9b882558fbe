using System.Collections.Concurrent;

namespace Lattice.Orleans.Json;

/// <summary>
/// Orleans' own data, such as subscriptions and the records of transactions. The application's serializer could change it, so it is stored
/// as <see cref="ExactJson"/>. System.Text.Json, for example, forgets which grain decides a prepared transaction.
/// </summary>
internal static class OrleansData
{
    private static readonly ConcurrentDictionary<Type, bool> Included = new();

    public static bool Includes(Type type) => Included.GetOrAdd(type, IsOfOrleans);

    /// <summary>Returns the type of the application's states within a stored type. Mostly that is the stored type itself.</summary>
    public static Type StateIn(Type stored) => Includes(stored) && stored.GenericTypeArguments is [var state, ..] ? state : stored;

    private static bool IsOfOrleans(Type type) =>
        type.IsDefined(typeof(GenerateSerializerAttribute), inherit: false)
        && (
            type.Assembly == typeof(OrleansData).Assembly
            || type.Assembly.GetName().Name is "Orleans.Streaming" or "Orleans.Transactions" or "Orleans.EventSourcing"
        );
}
