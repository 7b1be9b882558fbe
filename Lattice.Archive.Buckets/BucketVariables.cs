namespace Lattice.Archive.Buckets;

/// <summary>
/// The environment variables for one address. <c>NAME__IN_THE_WEST</c> counts for <c>s3://in-the-west</c> and all below it, and
/// <c>NAME__SHOP__WEST</c> for <c>s3://shop/west</c>. They are no part of the address, which is logged, stored and compared between sites.
/// </summary>
/// <param name="path">The bucket or account, and the folders in it.</param>
internal sealed class BucketVariables(string[] path)
{
    /// <summary>Returns the name that a variable has for the whole bucket or account.</summary>
    public string NameOf(string variable) => variable + SuffixOf(path[..1]);

    /// <summary>Returns the value for the longest part of the address that has one; null if none has.</summary>
    public string? Find(string variable) => SuffixWith(variable) is { } suffix ? Read(variable + suffix) : null;

    /// <summary>Returns the longest suffix with which one of some alternatives is set. Values that belong together take the same.</summary>
    public string? SuffixWith(params string[] variables) =>
        Enumerable
            .Range(0, path.Length)
            .Select(dropped => SuffixOf(path[..^dropped]))
            .FirstOrDefault(suffix => Array.Exists(variables, variable => Read(variable + suffix) is not null));

    /// <summary>Returns null for a variable that is empty, too.</summary>
    public static string? Read(string name) => Environment.GetEnvironmentVariable(name) is [_, ..] value ? value : null;

    private static string SuffixOf(string[] parts) =>
        string.Concat(
            parts.Select(part => "__" + string.Concat(part.Select(c => char.IsAsciiLetterOrDigit(c) ? char.ToUpperInvariant(c) : '_')))
        );
}
