using Lattice.Cli.Applications;
using Lattice.Cli.Import;
using Lattice.Client;

namespace Lattice.Cli.Tests.Import;

public sealed class AbandonedImportTests
{
    private const ulong Cluster = 7;

    private readonly InMemoryLatticeClient _client = new();

    [Theory]
    [InlineData("older", +1, Cluster, "abandoned", "")]
    [InlineData("newer", -1, Cluster, "newer", "file:3: 'key' has changed since.")]
    [InlineData("abandoned", -1, Cluster, "abandoned", "")]
    [InlineData("of another cluster", +1, Cluster + 1, "of another cluster", "file:3: 'key' has changed since.")]
    public async Task Only_an_older_value_is_replaced(string present, int lead, ulong origin, string expected, string listed)
    {
        await _client.PutAsync("key", "first");
        long revision = (long)await _client.PutAsync("key", present);

        string list = await ImportAsync(new AbandonedWrite(origin, (ulong)(revision + lead), IsNew: true), recreates: true);

        Assert.Equal((expected, listed), ((await _client.GetAsync("key"))!.Text, list));
    }

    [Theory]
    [InlineData(true, false, "abandoned", "")]
    [InlineData(false, false, null, "file:3: 'key' may have been deleted since.")]
    [InlineData(false, true, "abandoned", "")]
    public async Task A_deleted_record_returns_only_on_request(bool isNew, bool recreates, string? expected, string listed)
    {
        string list = await ImportAsync(new AbandonedWrite(Cluster, 5, isNew), recreates);

        Assert.Equal((expected, listed), ((await _client.GetAsync("key"))?.Text, list));
    }

    [Fact]
    public async Task An_older_value_with_an_expiry_does_not_become_permanent()
    {
        ulong revision = await _client.PutAsync("key", "older", TimeSpan.FromHours(1));

        string list = await ImportAsync(new AbandonedWrite(Cluster, revision + 1, IsNew: false), recreates: false);

        Assert.Equal("file:3: 'key' may have got another expiry since.", list);
        Assert.NotNull((await _client.GetAsync("key"))!.ExpiresAt);
    }

    private async Task<string> ImportAsync(AbandonedWrite origin, bool recreates)
    {
        using var list = new StringWriter();
        var import = new AbandonedImport(_client, new ApplicationWriter(_client, list), Cluster, "file", list) { Recreates = recreates };
        await import.WriteAsync(new ImportRecord(3, "key"u8.ToArray(), "abandoned"u8.ToArray(), TimeToLive: null), origin);
        return list.ToString().Trim();
    }
}
