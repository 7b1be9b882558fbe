using System.Text;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Upgrade;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;

namespace Lattice.Core.Tests.State;

/// <summary>One group on a real RocksDB in a temporary folder; creates entries as a leader would.</summary>
internal sealed class StateFixture : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly Func<int, bool>? _ownsSlot;

    public StateFixture(
        StateLimits? limits = null,
        int cache = 1000,
        Func<int, bool>? ownsSlot = null,
        uint group = 7,
        bool keepsHeads = true
    )
    {
        Heads = keepsHeads ? new HeadTable(1 << 20, seed: 1) : null;
        Limits = limits ?? new StateLimits();
        _ownsSlot = ownsSlot;
        Group = group;
        Cache = new RecordCache(cache);
        Engine = RocksDbEngine.Open(_folder.Path, new RocksDbOptions());
        Machine = new StateMachine(Engine, group, Limits, Cache, Heads, ownsSlot);
    }

    public StateLimits Limits { get; }

    public uint Group { get; }

    public RecordCache Cache { get; private set; }

    public HeadTable? Heads { get; }

    public RocksDbEngine Engine { get; private set; }

    public StateMachine Machine { get; private set; }

    public ulong Time { get; set; } = 1_000_000;

    /// <summary>Feature level of the next entries.</summary>
    public int Level { get; set; } = FeatureLevels.First;

    /// <summary>The next entry expires sessions that were not seen after this index.</summary>
    public ulong SilentSince { get; set; }

    public static byte[] B(string text) => Encoding.UTF8.GetBytes(text);

    public static string S(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    public Entry NextEntry(params ReadOnlyMemory<byte>[] batches) => EntryAt(Machine.Applied.Index + 1, batches);

    public Entry EntryAt(ulong index, params ReadOnlyMemory<byte>[] batches) =>
        new(index, 1, EntryKind.Command, EntryPayload.Encode(Time, batches, Level, SilentSince));

    /// <summary>Applies a write batch as one entry.</summary>
    public IReadOnlyList<CommandResult> Write(WriteBatchBuilder batch) => WriteRaw(batch.Build());

    public IReadOnlyList<CommandResult> WriteRaw(ReadOnlyMemory<byte> batch) =>
        WriteBatch.DecodeResults(Machine.Apply([NextEntry(batch)])[0].BatchResults[0]);

    public CommandResult WriteOne(WriteBatchBuilder batch) => Assert.Single(Write(batch));

    public CommandResult Put(string key, string value, ulong ttl = 0) =>
        WriteOne(new WriteBatchBuilder().Command().Put(B(key), B(value), ttl));

    public CommandResult Delete(string key) => WriteOne(new WriteBatchBuilder().Command().Delete(B(key)));

    public void MoveClock(ulong to)
    {
        Time = to;
        Machine.Apply([NextEntry()]);
    }

    public LatticeRecord? Read(string key) => QueryBatch.DecodeGets(Machine.Query(QueryBatch.EncodeGets([B(key)])))[0];

    public string? Value(string key) => Read(key)?.Text;

    /// <summary>Expiry of a record in the state's unit; 0 if it never expires.</summary>
    public static ulong ExpiryMs(LatticeRecord? record) => (ulong)(record!.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0);

    public ScanResult Scan(string from, string to, uint limit = 0, uint bytes = 0, bool keysOnly = false) =>
        QueryBatch.DecodeScan(Machine.Query(new QueryBatchBuilder().Scan(B(from), B(to), limit, bytes, keysOnly).Build()));

    /// <summary>All rows of the group's current epoch as hexadecimal text, without the prefix of group and epoch.</summary>
    public List<(string Key, string Value)> Rows(bool recordsOnly = false) => Rows(Engine, Machine, recordsOnly);

    public static List<(string Key, string Value)> Rows(IStateEngine engine, StateMachine machine, bool recordsOnly = false)
    {
        var rows = new List<(string, string)>();
        using IStateCursor cursor = engine.Cursor(
            machine.Keys.Start(recordsOnly ? RowKind.Record : RowKind.Meta),
            machine.Keys.End(recordsOnly ? RowKind.Record : RowKind.Expiry)
        );
        while (cursor.Next())
        {
            rows.Add((Convert.ToHexString(cursor.Key[8..]), Convert.ToHexString(cursor.Value)));
        }

        return rows;
    }

    public void Flush() => Engine.Flush();

    /// <summary>Reopens the engine without a flush, as after a crash.</summary>
    public void Reopen()
    {
        Engine.Dispose();
        Engine = RocksDbEngine.Open(_folder.Path, new RocksDbOptions());
        Cache = new RecordCache(1000);
        Machine = new StateMachine(Engine, Group, Limits, Cache, Heads, _ownsSlot);
    }

    public void Dispose()
    {
        Engine.Dispose();
        _folder.Dispose();
    }
}
