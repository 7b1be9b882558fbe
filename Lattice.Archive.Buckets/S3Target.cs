using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using Lattice.Archive.Targets;

namespace Lattice.Archive.Buckets;

/// <summary>A bucket of Amazon S3, or of a store with its API.</summary>
internal sealed class S3Target(string bucket, string prefix, BucketVariables variables) : IArchiveTarget
{
    private readonly S3Clients _clients = new(variables);

    public Task<bool> CreateAsync(string name, ArraySegment<byte> content, CancellationToken cancellation) =>
        _clients.SendAsync(client => CreateAsync(client, name, content, cancellation));

    public Task<byte[]?> ReadAsync(string name, CancellationToken cancellation) =>
        _clients.SendAsync(client => ReadAsync(client, name, cancellation));

    public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
        _clients.SendAsync(client => ListAsync(client, folder, AllKeysOf, cancellation));

    public Task<IReadOnlyList<string>> ListEmptyAsync(string folder, CancellationToken cancellation) =>
        _clients.SendAsync(client => ListAsync(client, folder, EmptyKeysOf, cancellation));

    public Task DeleteAsync(string name, CancellationToken cancellation) =>
        _clients.SendAsync(client => client.DeleteObjectAsync(bucket, prefix + name, cancellation));

    public void Dispose() => _clients.Dispose();

    private static IEnumerable<string> AllKeysOf(ListObjectsV2Response page) =>
        (page.S3Objects ?? []).Select(found => found.Key).Concat(page.CommonPrefixes ?? []);

    private static IEnumerable<string> EmptyKeysOf(ListObjectsV2Response page) =>
        (page.S3Objects ?? []).Where(found => found.Size == 0).Select(found => found.Key);

    private async Task<bool> CreateAsync(AmazonS3Client client, string name, ArraySegment<byte> content, CancellationToken cancellation)
    {
        using var body = new MemoryStream(content.Array!, content.Offset, content.Count, writable: false);
        try
        {
            await client.PutObjectAsync(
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

    private async Task<byte[]?> ReadAsync(AmazonS3Client client, string name, CancellationToken cancellation)
    {
        try
        {
            using GetObjectResponse response = await client.GetObjectAsync(bucket, prefix + name, cancellation);
            byte[] content = new byte[response.ContentLength];
            await response.ResponseStream.ReadExactlyAsync(content, cancellation);
            return content;
        }
        catch (AmazonS3Exception e) when (e.ErrorCode == "NoSuchKey")
        {
            return null;
        }
    }

    private async Task<IReadOnlyList<string>> ListAsync(
        AmazonS3Client client,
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
        await foreach (ListObjectsV2Response page in client.Paginators.ListObjectsV2(request).Responses.WithCancellation(cancellation))
        {
            names.AddRange(keysOf(page).Select(key => key[request.Prefix.Length..].TrimEnd('/')));
        }

        return names;
    }
}
