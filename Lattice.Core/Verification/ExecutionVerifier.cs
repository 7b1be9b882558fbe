using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Protocol;

namespace Lattice.Core.Verification;

/// <summary>
/// Verifies the executed entries against the reference model before they are committed: effects on records, results, and the
/// digest after each entry. Used by the group's loop.
/// </summary>
internal sealed class ExecutionVerifier(StateMachine state)
{
    private ReferenceModel? _model;
    private UInt128 _digest;
    private Configuration? _members;
    private ulong _verified;

    /// <summary>The state was replaced: the model starts again from the stored one.</summary>
    public void Reset() => _model = null;

    /// <summary>Verifies executed entries. Entries that were verified earlier, but not written yet, are skipped.</summary>
    /// <exception cref="StateDivergenceException">State machine and reference model differ. The entries must not be
    /// committed.</exception>
    public void Check(IReadOnlyList<Entry> entries, ExecutedEntries executed)
    {
        if (_verified == executed.Position.Index && _model is not null)
        {
            return;
        }

        // Created only here: the stored state is still that before these entries.
        _model ??= new ReferenceModel(state);
        _digest = state.Digest - RowHash.OfCounters(state.Group, state.Applied, state.Revision, state.ClockMs);
        _members = null;
        int firstEffect = 0;
        for (int i = 0; i < entries.Count; i++)
        {
            ModelEntry expected = _model.Execute(entries[i]);
            _digest += expected.DigestDifference;
            _members = expected.Members ?? _members;
            int end = executed.EffectEnds[i];
            var own = new ExecutedEntry(entries[i], executed, i, firstEffect, end);
            if (!AreSame(own, expected))
            {
                throw Differs(entries, own, expected);
            }

            firstEffect = end;
        }

        _verified = executed.Position.Index;
    }

    /// <summary>The verified entries have been written to the state.</summary>
    public void Committed() => _model?.Committed();

    private readonly record struct ExecutedEntry(Entry Entry, ExecutedEntries All, int Ordinal, int FirstEffect, int EffectEnd)
    {
        public AppliedEntry Applied => All.Entries[Ordinal];

        public int EffectCount => EffectEnd - FirstEffect;

        public LogPosition Position => new(Entry.Index, Entry.Term);

        public bool IsLast => Ordinal == All.Entries.Count - 1;

        public Effect Effect(int i) => All.Effects[FirstEffect + i];
    }

    private bool AreSame(ExecutedEntry own, ModelEntry expected)
    {
        if (
            own.EffectCount != expected.Effects.Count
            || own.Applied.Digest != ExpectedDigest(own, expected)
            || new LogPosition(own.Applied.Index, own.Applied.Term) != own.Position
            || (own.IsLast && !IsStoredRightly(own, expected))
        )
        {
            return false;
        }

        for (int i = 0; i < expected.Effects.Count; i++)
        {
            ModelEffect effect = expected.Effects[i];
            if (
                !own.Effect(i).Key.Span.SequenceEqual(effect.Key.Span)
                || !IsSame(own.Effect(i).Before, effect.Before)
                || !IsSame(own.Effect(i).After, effect.After)
                || !own.Effect(i).After.IsWhole
                || effect.After?.Value.Length != effect.After?.ValueLength
            )
            {
                return false;
            }
        }

        return AreSame(own.Applied.BatchResults, expected.Results);
    }

    /// <summary>Compares what the last entry stores besides records: position, revision, clock and configuration.</summary>
    private bool IsStoredRightly(ExecutedEntry own, ModelEntry expected) =>
        own.All.Position == own.Position
        && own.All.Revision == expected.Revision
        && own.All.ClockMs == expected.ClockMs
        && (
            own.All.Configuration is { } stored
                ? _members is not null && ConfigurationCodec.Encode(stored).AsSpan().SequenceEqual(ConfigurationCodec.Encode(_members))
                : _members is null
        );

    private UInt128 ExpectedDigest(ExecutedEntry own, ModelEntry expected) =>
        _digest + RowHash.OfCounters(state.Group, own.Position, expected.Revision, expected.ClockMs);

    private static bool IsSame(StateRecord own, ModelRecord? expected) =>
        expected is null
            ? !own.Exists
            : own.Hash == expected.Hash
                && own.Revision == expected.Revision
                && own.ExpiryMs == expected.ExpiryMs
                && own.ValueLength == expected.ValueLength
                && BeginAlike(own.Row.Span[StateRecord.HeaderSize..], expected.Value.Span);

    /// <summary>Of a replaced record, either execution may have only the head.</summary>
    private static bool BeginAlike(ReadOnlySpan<byte> own, ReadOnlySpan<byte> expected) =>
        own.StartsWith(expected) || expected.StartsWith(own);

    private static bool AreSame(IReadOnlyList<ReadOnlyMemory<byte>> own, IReadOnlyList<IReadOnlyList<ModelResult>> expected)
    {
        if (own.Count != expected.Count)
        {
            return false;
        }

        for (int i = 0; i < own.Count; i++)
        {
            if (!IsSame(own[i].Span, expected[i]))
            {
                return false;
            }
        }

        return true;
    }

    // Format: version u8, count u32, results.
    private static bool IsSame(ReadOnlySpan<byte> own, IReadOnlyList<ModelResult> expected)
    {
        if (own.Length < 5 || own[0] != WriteBatch.Version || BitConverter.ToUInt32(own[1..]) != expected.Count)
        {
            return false;
        }

        ReadOnlySpan<byte> rest = own[5..];
        for (int i = 0; i < expected.Count; i++)
        {
            if (!expected[i].TryConsume(ref rest))
            {
                return false;
            }
        }

        return rest.IsEmpty;
    }

    private StateDivergenceException Differs(IReadOnlyList<Entry> entries, ExecutedEntry own, ModelEntry expected)
    {
        List<DivergentRecord> cached = IncoherentRecords(own, expected);
        List<DivergentRecord> records =
        [
            .. cached,
            .. DifferentRecords(own, expected).Where(r => !cached.Exists(c => c.Key.Span.SequenceEqual(r.Key.Span))),
        ];
        ExecutedEntries again = state.ExecuteAgain(entries);
        int first = own.Ordinal == 0 ? 0 : again.EffectEnds[own.Ordinal - 1];
        bool agreesNow = AreSame(new ExecutedEntry(own.Entry, again, own.Ordinal, first, again.EffectEnds[own.Ordinal]), expected);
        return new StateDivergenceException(
            new Divergence
            {
                Kind = cached.Count == 0 ? DivergenceKind.Effects : DivergenceKind.CacheDifference,
                Phase = DivergencePhase.Apply,
                Group = state.Group,
                Entry = own.Position,
                Message =
                    cached.Count == 0
                        ? $"State machine and reference model differ on the effect of entry {own.Entry.Index} of group {state.Group}."
                        : $"A cached record of group {state.Group} that entry {own.Entry.Index} reads differs from the stored record.",
                Buckets =
                [
                    .. records.Select(r => DigestTable.BucketOf(r.Key.Span)).Distinct().Select(bucket => new DivergentBucket(bucket)),
                ],
                OwnDigest = own.Applied.Digest,
                Records = records,
                Command = records.Count > 0 ? CommandLookup.Find(own.Entry, records[0].Key.Span) : null,
                Effects = [.. records.Select(r => Effect(own, expected, r.Key))],
                Checks = new DivergenceChecks
                {
                    ExecutionRepeatedAgrees = agreesNow,
                    CacheAgreesWithStore = cached.Count == 0,
                    ModelAgreed = false,
                },
            }
        );
    }

    private static List<DivergentRecord> DifferentRecords(ExecutedEntry own, ModelEntry expected)
    {
        var records = new List<DivergentRecord>();
        for (int i = 0; i < Math.Max(own.EffectCount, expected.Effects.Count); i++)
        {
            Effect? done = i < own.EffectCount ? own.Effect(i) : null;
            ModelEffect? due = i < expected.Effects.Count ? expected.Effects[i] : null;
            bool isSameKey = done is null || due is null || done.Value.Key.Span.SequenceEqual(due.Value.Key.Span);
            if (isSameKey && IsSame(done?.After ?? default, due?.After) && IsSame(done?.Before ?? default, due?.Before))
            {
                continue;
            }

            if (!isSameKey)
            {
                records.Add(new DivergentRecord(done!.Value.Key, RowOf(done.Value.After), null, IsExpectedKnown: false));
            }

            ReadOnlyMemory<byte> key = due?.Key ?? done!.Value.Key;
            records.Add(new DivergentRecord(key, isSameKey ? RowOf(done?.After ?? default) : null, RowOf(due?.After), due is not null));
        }

        return records;
    }

    private static ReportedEffect Effect(ExecutedEntry own, ModelEntry expected, ReadOnlyMemory<byte> key)
    {
        ReportedChange? machine = null;
        ReportedChange? plain = null;
        for (int i = 0; i < own.EffectCount; i++)
        {
            Effect effect = own.Effect(i);
            if (effect.Key.Span.SequenceEqual(key.Span))
            {
                machine = new ReportedChange(
                    RecordComparison.ShowOrNull(RowOf(effect.Before)),
                    RecordComparison.ShowOrNull(RowOf(effect.After))
                );
            }
        }

        foreach (ModelEffect effect in expected.Effects)
        {
            if (key.Span.SequenceEqual(effect.Key.Span))
            {
                plain = new ReportedChange(
                    RecordComparison.ShowOrNull(RowOf(effect.Before)),
                    RecordComparison.ShowOrNull(RowOf(effect.After))
                );
            }
        }

        return new ReportedEffect(ReportedKey.Of(key.Span), machine, plain);
    }

    private static ReadOnlyMemory<byte>? RowOf(StateRecord record) => record.Exists ? EvidenceRow.Of(record) : null;

    private static ReadOnlyMemory<byte>? RowOf(ModelRecord? record)
    {
        if (record is null)
        {
            return null;
        }

        var writer = new WireWriter(StateRecord.HeaderSize + record.Value.Length);
        writer.U64((ulong)record.Hash);
        writer.U64((ulong)(record.Hash >> 64));
        writer.U64(record.Revision);
        writer.U64(record.ExpiryMs);
        writer.Raw(record.Value.Span);
        return EvidenceRow.Of(new StateRecord(writer.ToArray(), record.ValueLength));
    }

    /// <summary>Records that the entry reads or writes, and whose cached copy differs from the stored one.</summary>
    private List<DivergentRecord> IncoherentRecords(ExecutedEntry own, ModelEntry expected)
    {
        HashSet<byte[]> keys = new(ByteKeyComparer.Instance);
        for (int i = 0; i < own.EffectCount; i++)
        {
            keys.Add(own.Effect(i).Key.ToArray());
        }

        keys.UnionWith(expected.Effects.Select(e => e.Key.ToArray()));
        keys.UnionWith(CommandKeys.Of(own.Entry));
        var records = new List<DivergentRecord>();
        foreach (byte[] key in keys)
        {
            if (state.Records.FindIncoherent(key) is { } found)
            {
                records.Add(new DivergentRecord(key, found.Cached, found.Stored, IsExpectedKnown: true));
            }
        }

        return records;
    }
}
