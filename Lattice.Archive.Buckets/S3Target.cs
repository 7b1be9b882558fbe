using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using Lattice.Archive.Targets;

namespace Lattice.Archive.Buckets;

/// <summary>A bucket of Amazon S3, or of a store with its API. Region, endpoint and credentials come from the SDK's own settings.</summary>
internal sealed class S3Target(string bucket, string prefix) : IArchiveTarget
{
    // Other stores rarely have a host name for each bucket.
    private readonly AmazonS3Client _client = new(new AmazonS3Config { ForcePathStyle = HasOwnEndpoint });

    private static bool HasOwnEndpoint =>
        (Environment.GetEnvironmentVariable("AWS_ENDPOINT_URL_S3") ?? Environment.GetEnvironmentVariable("AWS_ENDPOINT_URL")) is [_, ..];

    public async Task<bool> CreateAsync(string name, ArraySegment<byte> content, CancellationToken cancellation)
    {
        using var body = new MemoryStream(content.Array!, content.Offset, content.Count, writable: false);
        try
        {
            await _client.PutObjectAsync(
                new PutObjectRequest
                {
                    BucketName = bucket,
                    Key = prefix + name,
                    InputStream = body,
                    IfNoneMatch = "*",

                    // The body is signed as a whole. Stores such as Cloudflare R2 reject signed chunks.
                    UseChunkEncoding = false,
                },
                cancellation
            );
            return true;
        }
        catch (AmazonS3Exception e) when (e.StatusCode == HttpStatusCode.PreconditionFailed)
        {
            return false;
        }
    }

    public async Task<byte[]?> ReadAsync(string name, CancellationToken cancellation)
    {
        try
        {
            using GetObjectResponse response = await _client.GetObjectAsync(bucket, prefix + name, cancellation);
            byte[] content = new byte[response.ContentLength];
            await response.ResponseStream.ReadExactlyAsync(content, cancellation);
            return content;
        }
        catch (AmazonS3Exception e) when (e.ErrorCode == "NoSuchKey")
        {
            return null;
        }
    }

    public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
        ListAsync(folder, page => (page.S3Objects ?? []).Select(found => found.Key).Concat(page.CommonPrefixes ?? []), cancellation);

    public Task<IReadOnlyList<string>> ListEmptyAsync(string folder, CancellationToken cancellation) =>
        ListAsync(folder, page => (page.S3Objects ?? []).Where(found => found.Size == 0).Select(found => found.Key), cancellation);

    private async Task<IReadOnlyList<string>> ListAsync(
        string folder,
        Func<ListObjectsV2Response, IEnumerable<string>> keysOf,
        CancellationToken cancellation
    )
    {
        var request = new ListObjectsV2Request
        {
            BucketName = bucket,
            Prefix = folder.Length == 0 ? prefix : $"{prefix}{folder}/",
            Delimiter = "/",
        };
        var names = new List<string>();
        await foreach (ListObjectsV2Response page in _client.Paginators.ListObjectsV2(request).Responses.WithCancellation(cancellation))
        {
            names.AddRange(keysOf(page).Select(key => key[request.Prefix.Length..].TrimEnd('/')));
        }

        return names;
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) => _client.DeleteObjectAsync(bucket, prefix + name, cancellation);

    public void Dispose() => _client.Dispose();
}
