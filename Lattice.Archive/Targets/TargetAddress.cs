namespace Lattice.Archive.Targets;

/// <summary>Where an archive is: <c>s3://bucket/prefix</c>, <c>azblob://account/container/prefix</c>, or a directory.</summary>
public static class TargetAddress
{
    private const string Package = "Lattice.Archive.Buckets";

    public static bool IsBucket(string address) => address.Contains("://", StringComparison.Ordinal);

    /// <summary>Returns what is wrong with an address; null if nothing is.</summary>
    public static string? MistakeIn(string address) =>
        !IsBucket(address) ? (Path.IsPathFullyQualified(address) ? null : "a directory needs an absolute path.")
        : !Uri.TryCreate(address, UriKind.Absolute, out Uri? uri)
        || uri is not ({ Scheme: "s3", Host.Length: > 0 } or { Scheme: "azblob", Host.Length: > 0, AbsolutePath.Length: > 1 })
            ? "use \"s3://BUCKET/PREFIX\", \"azblob://ACCOUNT/CONTAINER/PREFIX\" or the path of a directory."
        : uri.UserInfo.Length + uri.Query.Length + uri.Fragment.Length > 0 || !uri.IsDefaultPort
            ? "credentials, endpoint and region are no part of it. Set them in the environment, as for the provider's own tools."
        : null;

    /// <summary>
    /// Opens the target of a node, which promises what it finds there. A restore uses <see cref="Open"/>, and needs no sync to succeed.
    /// </summary>
    /// <inheritdoc cref="Open" path="/exception"/>
    public static IArchiveTarget OpenForNode(string address) =>
        IsBucket(address) ? Open(address) : new DirectoryTarget(address) { SyncsListings = true };

    /// <summary>Loads the SDK of a bucket only here. Makes no request.</summary>
    /// <exception cref="IOException">The address is of a bucket, and its SDK is missing or not configured.</exception>
    public static IArchiveTarget Open(string address)
    {
        if (!IsBucket(address))
        {
            return new DirectoryTarget(address);
        }

        Type buckets = Type.GetType($"{Package}.BucketTargets, {Package}")
            ?? throw new IOException($"An archive in {address} needs the package LatticeKv.Archive.Buckets. Add it to the application.");
        return buckets.GetMethod("Open")!.CreateDelegate<Func<Uri, IArchiveTarget>>()(new Uri(address));
    }
}
