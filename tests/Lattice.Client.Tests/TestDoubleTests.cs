using System.Text;
using Lattice.Grains;
using Lattice.Grains.Requests;

namespace Lattice.Client.Tests;

/// <summary>An application tests its own code with a short implementation of <see cref="ILatticeClient"/>.</summary>
public sealed class TestDoubleTests
{
    [Fact]
    public async Task A_test_double_needs_only_the_methods_for_bytes()
    {
        ILatticeClient store = new Memory();

        ulong revision = await store.PutAsync("order/7", "open");
        Assert.False((await store.CompareAndSetAsync("order/7", Expected.Absent, "paid")).Succeeded);
        Assert.False((await store.CompareAndSetAsync("order/7", Expected.Revision(revision + 1), "paid")).Succeeded);
        Assert.True((await store.CompareAndSetAsync("order/7", Expected.Revision(revision), "paid")).Succeeded);
        Assert.True((await store.CompareAndSetAsync("order/7", Expected.Value("paid"u8.ToArray()), "sent")).Succeeded);
        await store.PutAsync("other", "x");

        Assert.Equal("sent", (await store.GetAsync("order/7"))?.Text);
        Assert.Equal(["sent"], await store.ScanPrefixAsync("order/").Select(found => found.Record.Text).ToArrayAsync());
        Assert.True(await store.DeleteAsync("order/7"));
    }

    [Fact]
    public async Task A_cancellation_token_can_follow_the_required_arguments()
    {
        ILatticeClient store = new InMemoryLatticeClient();
        byte[] key = "order/7"u8.ToArray();
        var cancelled = new CancellationToken(canceled: true);

        ulong revision = await store.PutAsync("order/7", "open", CancellationToken.None);
        Assert.True((await store.CompareAndSetAsync("order/7", Expected.Revision(revision), "paid", CancellationToken.None)).Succeeded);
        Assert.Equal("paid", (await store.GetAsync("order/7", CancellationToken.None))?.Text);

        // This call of released programs has to stay unambiguous.
        Assert.Equal("paid", (await store.GetAsync("order/7", default))?.Text);

        Func<Task>[] calls =
        [
            () => store.GetAsync(key, cancelled),
            () => store.GetAsync("order/7", cancelled),
            () => store.PutAsync(key, key, cancelled),
            () => store.PutAsync("order/7", "sent", cancelled),
            () => store.CompareAndSetAsync(key, Expected.Absent, key, cancelled),
            () => store.CompareAndSetAsync("order/7", Expected.Absent, "sent", cancelled),
        ];
        await Assert.AllAsync(calls, call => Assert.ThrowsAnyAsync<OperationCanceledException>(call));
    }

    private sealed class Memory : ILatticeClient
    {
        private readonly SortedDictionary<string, LatticeRecord> _records = new(StringComparer.Ordinal);
        private ulong _revision;

        public Task<LatticeRecord?> GetAsync(
            ReadOnlyMemory<byte> key,
            ReadConsistency consistency = ReadConsistency.Linearizable,
            CancellationToken cancellation = default
        ) => Task.FromResult(_records.GetValueOrDefault(Text(key)));

        public Task<ulong> PutAsync(
            ReadOnlyMemory<byte> key,
            ReadOnlyMemory<byte> value,
            TimeSpan? timeToLive = null,
            CancellationToken cancellation = default
        )
        {
            _records[Text(key)] = new LatticeRecord(value, ++_revision, ExpiresAt: null);
            return Task.FromResult(_revision);
        }

        public Task<bool> DeleteAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation = default) =>
            Task.FromResult(_records.Remove(Text(key)));

        public async Task<CompareAndSetResult> CompareAndSetAsync(
            ReadOnlyMemory<byte> key,
            Expected expected,
            ReadOnlyMemory<byte> value,
            TimeSpan? timeToLive = null,
            CancellationToken cancellation = default
        )
        {
            LatticeRecord? present = _records.GetValueOrDefault(Text(key));
            return expected.IsMetBy(present)
                ? new CompareAndSetResult(true, await PutAsync(key, value, timeToLive, cancellation), null)
                : new CompareAndSetResult(false, 0, present);
        }

        public Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancellation = default) =>
            throw new NotSupportedException();

        public IAsyncEnumerable<ScannedRecord> ScanAsync(
            ReadOnlyMemory<byte> from = default,
            ReadOnlyMemory<byte> to = default,
            bool keysOnly = false,
            ReadConsistency consistency = ReadConsistency.Linearizable,
            CancellationToken cancellation = default
        ) =>
            _records
                .Where(r => string.CompareOrdinal(r.Key, Text(from)) >= 0 && string.CompareOrdinal(r.Key, Text(to)) < 0)
                .Select(r => new ScannedRecord(Encoding.UTF8.GetBytes(r.Key), r.Value))
                .ToAsyncEnumerable();

        private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
    }
}
