namespace Lattice.Client.Core.Applications;

/// <summary>Names of the subscribers for which a queue can keep events. A plain grain type stands for its implicit subscriptions.</summary>
internal static class SubscriberNames
{
    private const char AnyClass = '*';
    private const char Set = '@';
    private const char Qualifier = '#';
    private const string Explicit = "#explicit";

    public static string OfAnyClass(string pattern) => AnyClass + pattern;

    /// <summary>Stands for the Orleans clients and the active grains of a set of silos.</summary>
    public static string OfSet(string cluster) => Set + cluster;

    /// <summary>Stands for the explicit subscriptions of a grain type.</summary>
    public static string OfExplicit(string type) => type + Explicit;

    public static string OfVariant(string type, string pattern) => type + Qualifier + pattern;

    public static bool IsAnyClass(string name) => name.StartsWith(AnyClass);

    public static bool IsSet(string name) => name.StartsWith(Set);

    public static bool IsExplicit(string name) => name.EndsWith(Explicit, StringComparison.Ordinal);

    public static string ClassOf(string name) => name.Split(Qualifier)[0];
}
