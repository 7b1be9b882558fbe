using Lattice.Core.Consensus;
using Lattice.Core.Storage;
using Lattice.Core.Wire;

namespace Lattice.Core.State;

/// <summary>The parts of a group's state in one epoch. A snapshot begins a new epoch, and the parts are then created again.</summary>
internal sealed record StateParts(
    uint Group,
    RecordStore Store,
    SystemRecordIndex SystemRecords,
    DigestTable Digests,
    UncommittedRecords Records,
    ExpiryIndex Expiries,
    SessionTable Sessions,
    CommandExecutor Executor,
    BatchExecutor Batches
)
{
    // Executed entries that hold more memory than this are committed before others are executed.
    private const long MaxBytesAtOnce = 4 << 20;

    // Memory of an effect beside its key and values, here and in the reference model.
    private const int EffectOverhead = 256;

    /// <summary>Executes entries in memory. Stops early if they need much memory.</summary>
    /// <param name="meta">Position, revision and clock before the first entry.</param>
    /// <param name="entries">The entries after that position, without gaps.</param>
    /// <param name="applyConfiguration">Called for configuration entries; by default, they are decoded.</param>
    public ExecutedEntries Execute(GroupMeta meta, IReadOnlyList<Entry> entries, Func<Entry, Configuration>? applyConfiguration)
    {
        Executor.Resume(meta.Revision, meta.ClockMs);
        var applied = new AppliedEntry[entries.Count];
        int[] effectEnds = new int[entries.Count];
        Configuration? configuration = null;
        LogPosition position = meta.Applied;
        long bytes = 0;
        for (int i = 0; i < applied.Length; i++)
        {
            Entry entry = entries[i];
            if (entry.Index != position.Index + 1)
            {
                throw new InvalidOperationException(
                    $"Group {Group}: entry {entry.Index} cannot be applied after entry {position.Index}; entries must be consecutive."
                );
            }

            position = new LogPosition(entry.Index, entry.Term);
            ReadOnlyMemory<byte>[] results = [];
            if (entry.Kind == EntryKind.Command)
            {
                results = ExecuteCommands(entry);
            }
            else if (entry.Kind == EntryKind.Configuration)
            {
                configuration = applyConfiguration is null ? ConfigurationCodec.Decode(entry.Data.Span) : applyConfiguration(entry);
                Digests.SetConfiguration(configuration);
                if (ConfigurationCodec.RecoveredAt(entry.Data.Span) is > 0 and ulong recoveredAtUs)
                {
                    Executor.Recover(recoveredAtUs);
                }
            }

            effectEnds[i] = Records.Effects.Count;
            applied[i] = new AppliedEntry(entry.Index, entry.Term, results, Digests.Total(position, Executor.Revision, Executor.ClockMs));
            bytes += BytesOf(results, Records.Effects, i == 0 ? 0 : effectEnds[i - 1]);
            if (bytes >= MaxBytesAtOnce)
            {
                Array.Resize(ref applied, i + 1);
                Array.Resize(ref effectEnds, i + 1);
            }
        }

        return new ExecutedEntries(applied, Records.Effects, effectEnds, position, Executor.Revision, Executor.ClockMs, configuration);
    }

    /// <summary>Memory that an entry holds until it is committed.</summary>
    private static long BytesOf(ReadOnlyMemory<byte>[] results, IReadOnlyList<Effect> effects, int firstEffect)
    {
        long bytes = 0;
        foreach (ReadOnlyMemory<byte> result in results)
        {
            bytes += result.Length;
        }

        for (int i = firstEffect; i < effects.Count; i++)
        {
            bytes += EffectOverhead + effects[i].Key.Length + effects[i].Before.ValueLength + effects[i].After.ValueLength;
        }

        return bytes;
    }

    private ReadOnlyMemory<byte>[] ExecuteCommands(Entry entry)
    {
        if (!EntryPayload.TryDecode(entry.Data, out EntryPayload? payload))
        {
            // No leader writes such an entry. Every replica reads the same bytes, so skipping it keeps them equal.
            return [];
        }

        return Batches.Execute(payload, entry.Index);
    }
}
