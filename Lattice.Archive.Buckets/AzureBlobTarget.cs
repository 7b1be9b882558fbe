using Azure;
using Azure.Identity;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Lattice.Archive.Targets;

namespace Lattice.Archive.Buckets;

/// <summary>A container in Azure, reached by the connection string in the environment, or else the default credential.</summary>
internal sealed class AzureBlobTarget(string account, string container, string prefix, BucketVariables variables) : IArchiveTarget
{
    private const string ConnectionVariable = "AZURE_STORAGE_CONNECTION_STRING";

    // As for Azure's command line: the address of the account in a sovereign cloud, or behind a private name.
    private const string EndpointVariable = "AZURE_STORAGE_SERVICE_ENDPOINT";

    private readonly BlobContainerClient _container = Connect(account, container, variables);

    public async Task<bool> CreateAsync(string name, ArraySegment<byte> content, CancellationToken cancellation)
    {
        try
        {
            await Blob(name).UploadAsync(new BinaryData(content.AsMemory()), overwrite: false, cancellation);
            return true;
        }
        catch (RequestFailedException e)
            when (e.ErrorCode == BlobErrorCode.BlobAlreadyExists || e.ErrorCode == BlobErrorCode.ConditionNotMet)
        {
            return false;
        }
    }

    public async Task<byte[]?> ReadAsync(string name, CancellationToken cancellation)
    {
        try
        {
            return (await Blob(name).DownloadContentAsync(cancellation)).Value.Content.ToArray();
        }
        catch (RequestFailedException e) when (e.ErrorCode == BlobErrorCode.BlobNotFound)
        {
            return null;
        }
    }

    public async Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation)
    {
        string start = folder.Length == 0 ? prefix : $"{prefix}{folder}/";
        return await _container
            .GetBlobsByHierarchyAsync(BlobTraits.None, BlobStates.None, "/", start, cancellation)
            .Select(found => (found.IsPrefix ? found.Prefix : found.Blob.Name)[start.Length..].TrimEnd('/'))
            .ToListAsync(cancellation);
    }

    public async Task<IReadOnlyList<string>> ListEmptyAsync(string folder, CancellationToken cancellation)
    {
        string start = $"{prefix}{folder}/";
        return await _container
            .GetBlobsByHierarchyAsync(BlobTraits.None, BlobStates.None, "/", start, cancellation)
            .Where(found => found.IsBlob && found.Blob.Properties.ContentLength == 0)
            .Select(found => found.Blob.Name[start.Length..])
            .ToListAsync(cancellation);
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) => Blob(name).DeleteIfExistsAsync(cancellationToken: cancellation);

    public void Dispose() { }

    private static BlobContainerClient Connect(string account, string container, BucketVariables variables)
    {
        // A fixed version, because the SDK's newest one reaches the regions and emulators later.
        var options = new BlobClientOptions(BlobClientOptions.ServiceVersion.V2024_08_04) { Retry = { MaxRetries = 2 } };
        string suffix = variables.SuffixWith(ConnectionVariable, EndpointVariable) ?? "";
        if (BucketVariables.Read(ConnectionVariable + suffix) is { } connection)
        {
            return RequireAccount(new BlobContainerClient(connection, container, options), ConnectionVariable);
        }

        string endpoint = BucketVariables.Read(EndpointVariable + suffix)?.TrimEnd('/') ?? $"https://{account}.blob.core.windows.net";
        var client = new BlobContainerClient(new Uri($"{endpoint}/{container}"), new DefaultAzureCredential(), options);

        // A private name may only look like that of another account.
        return suffix is "" ? RequireAccount(client, EndpointVariable) : client;

        // Otherwise the addresses of two sites would lead to the same container.
        BlobContainerClient RequireAccount(BlobContainerClient found, string variable) =>
            found.AccountName is null or "" || string.Equals(found.AccountName, account, StringComparison.OrdinalIgnoreCase)
                ? found
                : throw new InvalidOperationException(
                    $"{variable}{suffix} is for the account {found.AccountName}, not {account}. "
                        + $"Set {variables.NameOf(variable)} for that one."
                );
    }

    private BlobClient Blob(string name) => _container.GetBlobClient(prefix + name);
}
