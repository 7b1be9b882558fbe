namespace Lattice.Orleans.Serializers;

/// <summary>
/// Orleans' own data, such as subscriptions and the records of transactions. The application's serializer could change it, so it is stored
/// as <see cref="Json.ExactJson"/>. System.Text.Json, for example, forgets which grain decides a prepared transaction.
/// </summary>
internal static class OrleansData
{
    public static bool Includes<T>() => Kind<T>.IsOfOrleans;

    private static class Kind<T>
    {
        public static readonly bool IsOfOrleans =
            typeof(T).IsDefined(typeof(GenerateSerializerAttribute), inherit: false)
            && (
                typeof(T).Assembly == typeof(OrleansData).Assembly
                || typeof(T).Assembly.GetName().Name is "Orleans.Streaming" or "Orleans.Transactions" or "Orleans.EventSourcing"
            );
    }
}
