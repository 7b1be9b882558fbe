using Lattice.Grains.Access;

namespace Lattice.Node.Withdrawals;

/// <summary>Names tokens in a message. The result is empty if there is none.</summary>
internal static class TokenNames
{
    public const string AlsoOfEtcd = "The same holds for removed grants, and for the users and permissions of etcd's API.";

    private const int MostShown = 30;

    public static string OfValid(IEnumerable<TokenRecord> tokens, DateTimeOffset now) => Of(tokens.Where(t => t.RefusalAt(now) is null));

    public static string Of(IEnumerable<TokenRecord> tokens) => Of(tokens.Select(token => token.Name));

    public static string Of(IEnumerable<string> tokens)
    {
        string[] names = [.. tokens.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        string shown = string.Join(", ", names.Take(MostShown));
        return names.Length > MostShown ? $"{shown} and {names.Length - MostShown} more" : shown;
    }
}
