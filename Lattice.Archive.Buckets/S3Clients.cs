using System.Collections.Concurrent;
using System.Net;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.Internal;
using Amazon.S3;

namespace Lattice.Archive.Buckets;

/// <summary>
/// Sends the requests for one bucket to its region. A client of the SDK has one region, and does not follow Amazon S3 to another. Where the
/// address has no variables of its own, the SDK's settings count. Thread-safe.
/// </summary>
internal sealed class S3Clients(BucketVariables variables) : IDisposable
{
    private const string KeyVariable = "AWS_ACCESS_KEY_ID";
    private const string SecretVariable = "AWS_SECRET_ACCESS_KEY";
    private const string ProfileVariable = "AWS_PROFILE";
    private const string EndpointVariable = "AWS_ENDPOINT_URL";

    // The client of the former region stays, because requests may still use it.
    private readonly ConcurrentDictionary<string, AmazonS3Client> _clients = new(StringComparer.Ordinal);

    // Empty: that of the SDK's settings.
    private volatile string _region = variables.Find("AWS_REGION") ?? "";

    /// <param name="request">It is called again if the bucket is in another region.</param>
    public async Task<T> SendAsync<T>(Func<AmazonS3Client, Task<T>> request)
    {
        string asked = _region;
        try
        {
            return await request(_clients.GetOrAdd(asked, Connect));
        }
        catch (AmazonS3Exception e) when (RegionIn(e) is { } region && region != asked)
        {
            _region = region;
            return await request(_clients.GetOrAdd(region, Connect));
        }
    }

    public void Dispose()
    {
        foreach (AmazonS3Client client in _clients.Values)
        {
            client.Dispose();
        }
    }

    /// <summary>Amazon S3 answers with 301 at the endpoint of another region, and with 400 to a signature for another.</summary>
    private static string? RegionIn(AmazonS3Exception refusal) =>
        refusal
            is { StatusCode: HttpStatusCode.MovedPermanently or HttpStatusCode.BadRequest, InnerException: HttpErrorResponseException http }
        && http.Response.GetHeaderValue("x-amz-bucket-region") is [_, ..] region
            ? region
            : null;

    private AmazonS3Client Connect(string region)
    {
        var config = new AmazonS3Config();
        ChooseAccount(config);
        ChooseEndpoint(config, region);
        return new RepeatingClient(config);
    }

    private void ChooseAccount(AmazonS3Config config)
    {
        if (variables.SuffixWith(KeyVariable, SecretVariable, ProfileVariable) is not { } suffix)
        {
            return;
        }

        switch (BucketVariables.Read(KeyVariable + suffix), BucketVariables.Read(SecretVariable + suffix))
        {
            case (null, null):
                config.Profile = new Profile(BucketVariables.Read(ProfileVariable + suffix));
                break;
            case ({ } key, { } secret):
                config.DefaultAWSCredentials = BucketVariables.Read("AWS_SESSION_TOKEN" + suffix) is { } token
                    ? new SessionAWSCredentials(key, secret, token)
                    : new BasicAWSCredentials(key, secret);
                break;
            default:
                throw new InvalidOperationException($"Only one of {KeyVariable}{suffix} and {SecretVariable}{suffix} is set.");
        }
    }

    private void ChooseEndpoint(AmazonS3Config config, string region)
    {
        string? own = variables.Find(EndpointVariable);
        if ((own ?? config.ServiceURL) is not { } endpoint)
        {
            // Every region names the right one.
            config.RegionEndpoint = region is "" ? config.RegionEndpoint ?? RegionEndpoint.USEast1 : RegionEndpoint.GetBySystemName(region);
            return;
        }

        config.ServiceURL = endpoint;
        config.AuthenticationRegion = region is "" ? null : region;

        // Other stores rarely have a host name for each bucket.
        config.ForcePathStyle =
            (own ?? BucketVariables.Read($"{EndpointVariable}_S3") ?? BucketVariables.Read(EndpointVariable)) is not null;
    }

    /// <summary>S3 answers with 409 while another request for the object is under way. Only a repetition shows which has won.</summary>
    private sealed class RepeatingClient(AmazonS3Config config) : AmazonS3Client(config)
    {
        protected override void CustomizeRuntimePipeline(RuntimePipeline pipeline)
        {
            base.CustomizeRuntimePipeline(pipeline);
            pipeline.Handlers.OfType<RetryHandler>().Single().RetryPolicy.HttpStatusCodesToRetryOn.Add(HttpStatusCode.Conflict);
        }
    }
}
