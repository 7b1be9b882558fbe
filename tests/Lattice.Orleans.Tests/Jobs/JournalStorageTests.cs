#pragma warning disable ORLEANSEXP005 // Orleans marks all types of its journaling as experimental.
using System.Buffers;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Journaling;
using Orleans.Storage;

namespace Lattice.Orleans.Tests.Jobs;

[Collection(LatticeCluster.Name)]
public sealed class JournalStorageTests : IDisposable
{
    private readonly string _service = LatticeFixture.NewService();
    private readonly LatticeFixture _lattice;
    private readonly IHost _silo;

    public JournalStorageTests(LatticeFixture lattice)
    {
        _lattice = lattice;
        _silo = lattice.BuildSilo(silo => silo.AddLatticeJournalStorageAsDefault(), _service);
    }

    public void Dispose() => _silo.Dispose();

    [Fact]
    public async Task Large_appends_and_replacements_come_back_whole_and_leave_no_records_behind()
    {
        IJournalStorage journal = Open("a");
        await Open("a}/b").AppendAsync(Bytes("other"), default);
        string[] parts = ["first", Random.Shared.GetHexString(2_500_000), Random.Shared.GetHexString(4_500_000), "last"];
        foreach (string part in parts)
        {
            await journal.AppendAsync(Bytes(part), default);
        }

        Assert.True(string.Concat(parts) == await ReadAsync(Open("a")));
        await journal.ReplaceAsync(Bytes("snapshot"), default);
        Assert.Equal(("snapshot", 4), (await ReadAsync(Open("a")), await CountRecordsAsync()));
        await journal.DeleteAsync(default);
        Assert.Equal(("", "other", 2), (await ReadAsync(Open("a")), await ReadAsync(Open("a}/b")), await CountRecordsAsync()));
        await journal.AppendAsync(Bytes("again"), default);
        Assert.Equal("again", await ReadAsync(Open("a")));
    }

    [Fact]
    public async Task A_writer_that_has_missed_a_change_of_the_contents_changes_nothing()
    {
        (IJournalStorage stale, IJournalStorage owner) = (Open("a"), Open("a"));
        await stale.AppendAsync(Bytes("1"), default);
        await ReadAsync(owner);
        await owner.AppendAsync(Bytes("2"), default);

        await Assert.ThrowsAsync<InconsistentStateException>(() => stale.AppendAsync(Bytes("x"), default).AsTask());
        await Assert.ThrowsAsync<InconsistentStateException>(() => stale.AppendAsync(Bytes(new string('x', 4_000_000)), default).AsTask());
        await Assert.ThrowsAsync<InconsistentStateException>(() => stale.ReplaceAsync(Bytes("x"), default).AsTask());
        await Assert.ThrowsAsync<InconsistentStateException>(() => stale.DeleteAsync(default).AsTask());

        Assert.Equal("12", await ReadAsync(stale));
    }

    [Fact]
    public async Task Metadata_changes_on_condition_of_its_ETag_beside_the_appends_and_is_listed()
    {
        (IJournalStorage writer, IJournalStorage manager) = (Open("jobs/1"), Open("jobs/1"));
        Assert.True(await manager.CreateIfNotExistsAsync(new Dictionary<string, string> { ["owner"] = "a", ["open"] = "yes" }));
        Assert.False(await manager.CreateIfNotExistsAsync());
        await Open("jobs/2").CreateIfNotExistsAsync();
        await Open("grains/1").CreateIfNotExistsAsync();
        string? etag = (await manager.GetMetadataAsync())!.ETag;

        await writer.AppendAsync(Bytes("1"), default);
        Assert.NotNull(await manager.UpdateMetadataAsync(new Dictionary<string, string> { ["owner"] = "b" }, ["open"], etag));
        Assert.Null(await manager.UpdateMetadataAsync(new Dictionary<string, string> { ["owner"] = "c" }, remove: null, etag));
        await writer.AppendAsync(Bytes("2"), default);

        var options = new JournalCatalogListOptions
        {
            Prefix = new("jobs/"),
            MaxId = new("jobs/1"),
            IncludeMetadata = true,
        };
        JournalCatalogEntry listed = await _silo.Services.GetRequiredService<IJournalStorageCatalog>().ListAsync(options).SingleAsync();
        Assert.Equal(("[owner, b]", "12"), (string.Concat(listed.Metadata!.Properties), await ReadAsync(manager)));
    }

    [Fact]
    public async Task Compaction_is_requested_when_the_journal_has_doubled()
    {
        IJournalStorage journal = Open("a");
        await journal.ReplaceAsync(Bytes(new string('x', 100_000)), default);
        await journal.AppendAsync(Bytes(new string('x', 100_000)), default);
        Assert.False(journal.IsCompactionRequested);

        await journal.AppendAsync(Bytes(new string('x', 100_000)), default);

        Assert.True(journal.IsCompactionRequested);
    }

    private static ReadOnlySequence<byte> Bytes(string text) => new(Encoding.ASCII.GetBytes(text));

    private static async Task<string> ReadAsync(IJournalStorage journal)
    {
        var consumer = new Consumer();
        await journal.ReadAsync(consumer, default);
        return consumer.Text.ToString();
    }

    private IJournalStorage Open(string id) =>
        _silo.Services.GetRequiredService<IJournalStorageProvider>().CreateStorage(new JournalId(id));

    private ValueTask<int> CountRecordsAsync() => _lattice.Client.ScanPrefixAsync($"{_service}/durable/").CountAsync();

    private sealed class Consumer : IJournalStorageConsumer
    {
        public StringBuilder Text { get; } = new();

        public void Read(JournalBufferReader buffer, IJournalMetadata? metadata)
        {
            byte[] bytes = new byte[buffer.Length];
            buffer.Read(bytes);
            Text.Append(Encoding.ASCII.GetString(bytes));
        }
    }
}
