using System.Net;
using Lattice.Archive.Targets;

namespace Lattice.Cli.Tests;

/// <summary>The real SDKs with two stores. No other test of this process uses their variables.</summary>
public sealed class BucketAddressTests : IAsyncLifetime
{
    private const string AccountKey = "c2VjcmV0";

    private readonly Dictionary<string, string?> _former = new(StringComparer.Ordinal);
    private FakeBucket _east = null!;
    private FakeBucket _west = null!;

    /// <summary>The general variables lead to the east, so that no SDK looks elsewhere.</summary>
    public async Task InitializeAsync()
    {
        (_east, _west) = (await FakeBucket.StartAsync(), await FakeBucket.StartAsync());
        Set("AWS_ENDPOINT_URL", _east.Endpoint);
        Set("AWS_ENDPOINT_URL_S3", null);
        Set("AWS_REGION", "us-east-2");
        Set("AWS_ACCESS_KEY_ID", "east");
        Set("AWS_SECRET_ACCESS_KEY", "secret");
        Set("AWS_EC2_METADATA_DISABLED", "true");
        Set("AZURE_STORAGE_CONNECTION_STRING", ConnectionTo(_east, "east"));
        Set("AZURE_TOKEN_CREDENTIALS", "EnvironmentCredential");
    }

    public async Task DisposeAsync()
    {
        foreach ((string name, string? value) in _former)
        {
            Environment.SetEnvironmentVariable(name, value);
        }

        await _east.DisposeAsync();
        await _west.DisposeAsync();
    }

    [Theory]
    [InlineData(HttpStatusCode.MovedPermanently)]
    [InlineData(HttpStatusCode.BadRequest)]
    public async Task The_region_of_a_bucket_is_found_once(HttpStatusCode refusal)
    {
        (_east.Region, _east.WrongRegionStatus) = ("us-west-2", refusal);
        using IArchiveTarget target = TargetAddress.Open("s3://bucket");

        Assert.True(await target.CreateAsync("1", new byte[] { 7 }, default));
        Assert.True(await target.CreateAsync("2", new byte[] { 7 }, default));

        Assert.Equal(["east us-east-2 /bucket/1", "east us-west-2 /bucket/1", "east us-west-2 /bucket/2"], _east.Requests);
    }

    [Theory]
    [InlineData("__IN_THE_WEST", "in-the-west/lattice", "in-the-east/lattice")]
    [InlineData("__SHOP__WEST", "shop/west/backups", "shop/east")]
    public async Task An_address_of_S3_has_its_own_endpoint_region_and_account(string suffix, string west, string east)
    {
        Set($"AWS_ENDPOINT_URL{suffix}", _west.Endpoint);
        Set($"AWS_REGION{suffix}", "auto");
        Set($"AWS_ACCESS_KEY_ID{suffix}", "west");
        Set($"AWS_SECRET_ACCESS_KEY{suffix}", "other");

        await CreateAsync($"s3://{west}");
        await CreateAsync($"s3://{east}");

        Assert.Equal([$"west auto /{west}/1"], _west.Requests);
        Assert.Equal([$"east us-east-2 /{east}/1"], _east.Requests);
    }

    [Fact]
    public async Task An_address_of_S3_has_its_own_profile()
    {
        using var folder = new TestFolder();
        await File.WriteAllTextAsync(folder.File("credentials"), "[other]\naws_access_key_id = west\naws_secret_access_key = other\n");
        string? former = Amazon.AWSConfigs.AWSProfilesLocation;
        Amazon.AWSConfigs.AWSProfilesLocation = folder.File("credentials");
        Set("AWS_PROFILE__BUCKET", "other");
        try
        {
            await CreateAsync("s3://bucket");
        }
        finally
        {
            Amazon.AWSConfigs.AWSProfilesLocation = former;
        }

        Assert.StartsWith("west ", Assert.Single(_east.Requests), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Half_of_the_credentials_of_an_address_is_refused()
    {
        Set("AWS_SECRET_ACCESS_KEY__BUCKET", "hidden");

        IOException refused = await Assert.ThrowsAsync<IOException>(() => CreateAsync("s3://bucket"));

        Assert.Contains("AWS_ACCESS_KEY_ID__BUCKET", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", refused.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_address_of_Azure_has_its_own_account()
    {
        IOException refused = await Assert.ThrowsAsync<IOException>(() => CreateAsync("azblob://west/archives"));
        Set("AZURE_STORAGE_CONNECTION_STRING__WEST", ConnectionTo(_west, "west"));

        await CreateAsync("azblob://west/archives");
        await CreateAsync("azblob://east/archives");

        Assert.Equal(["west /west/archives/1"], _west.Requests);
        Assert.Equal(["east /east/archives/1"], _east.Requests);
        Assert.Contains("Set AZURE_STORAGE_CONNECTION_STRING__WEST", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(AccountKey, refused.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_endpoint_of_one_account_of_Azure_is_refused_for_another()
    {
        Set("AZURE_STORAGE_CONNECTION_STRING", null);
        Set("AZURE_STORAGE_SERVICE_ENDPOINT", $"https://127.0.0.1:{new Uri(_east.Endpoint).Port}/east");

        IOException refused = await Assert.ThrowsAsync<IOException>(() => CreateAsync("azblob://west/archives"));

        Assert.Contains("Set AZURE_STORAGE_SERVICE_ENDPOINT__WEST", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task After_a_conflict_the_upload_is_repeated_to_find_out_who_has_won()
    {
        _east.Errors.Enqueue((HttpStatusCode.Conflict, "ConditionalRequestConflict"));
        _east.Errors.Enqueue((HttpStatusCode.PreconditionFailed, "PreconditionFailed"));

        Assert.False(await CreateAsync("s3://bucket"));
    }

    private static string ConnectionTo(FakeBucket store, string account) =>
        $"AccountName={account};AccountKey={AccountKey};BlobEndpoint={store.Endpoint}/{account}";

    private static async Task<bool> CreateAsync(string address)
    {
        using IArchiveTarget target = TargetAddress.Open(address);
        return await target.CreateAsync("1", new byte[] { 7 }, default);
    }

    private void Set(string name, string? value)
    {
        _former.TryAdd(name, Environment.GetEnvironmentVariable(name));
        Environment.SetEnvironmentVariable(name, value);
    }
}
