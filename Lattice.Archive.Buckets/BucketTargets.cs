using Lattice.Archive.Targets;

namespace Lattice.Archive.Buckets;

/// <summary><see cref="TargetAddress"/> finds this class by its name.</summary>
internal static class BucketTargets
{
    public static IArchiveTarget Open(Uri address)
    {
        string[] path = Uri.UnescapeDataString(address.AbsolutePath).Split('/', StringSplitOptions.RemoveEmptyEntries);
        var variables = new BucketVariables([address.Host, .. path]);
        return new Guarded(
            new Lazy<IArchiveTarget>(() =>
                address.Scheme == "s3"
                    ? new S3Target(address.Host, PrefixOf(path), variables)
                    : new AzureBlobTarget(address.Host, path[0], PrefixOf(path[1..]), variables)
            )
        );
    }

    private static string PrefixOf(IEnumerable<string> folders) => string.Concat(folders.Select(folder => folder + "/"));

    /// <summary>The SDKs have many types of exceptions, also for missing settings, and messages with whole responses.</summary>
    private sealed class Guarded(Lazy<IArchiveTarget> inner) : IArchiveTarget
    {
        public Task<bool> CreateAsync(string name, ArraySegment<byte> content, CancellationToken cancellation) =>
            RunAsync(target => target.CreateAsync(name, content, cancellation));

        public Task<byte[]?> ReadAsync(string name, CancellationToken cancellation) =>
            RunAsync(target => target.ReadAsync(name, cancellation));

        public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
            RunAsync(target => target.ListAsync(folder, cancellation));

        public Task<IReadOnlyList<string>> ListEmptyAsync(string folder, CancellationToken cancellation) =>
            RunAsync(target => target.ListEmptyAsync(folder, cancellation));

        public Task DeleteAsync(string name, CancellationToken cancellation) =>
            RunAsync(async target =>
            {
                await target.DeleteAsync(name, cancellation);
                return true;
            });

        public void Dispose()
        {
            if (inner.IsValueCreated)
            {
                inner.Value.Dispose();
            }
        }

        // The SDK of AWS announces a list of all the places in which it has looked for credentials.
        private static string FirstLineOf(string cause) =>
            cause.Split('\n')[0].Split(" The credential providers used")[0].TrimEnd('\r', ' ', '.', ':');

        private async Task<T> RunAsync<T>(Func<IArchiveTarget, Task<T>> request)
        {
            try
            {
                return await request(inner.Value);
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                string cause = (e as AggregateException)?.InnerException?.Message ?? e.Message;
                throw new IOException(FirstLineOf(cause) + ". Check the bucket, the network, and the credentials in the environment.", e);
            }
        }
    }
}
