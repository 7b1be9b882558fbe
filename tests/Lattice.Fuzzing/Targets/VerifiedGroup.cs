using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.State;
using Lattice.Core.Upgrade;
using Lattice.Core.Verification;
using Lattice.Core.Wire;
using Lattice.TestSupport;

namespace Lattice.Fuzzing.Targets;

/// <summary>A state machine in memory whose entries the reference model checks, as on a replica.</summary>
internal sealed class VerifiedGroup : IDisposable
{
    private const uint Group = 1;
    private const int CachedRecords = 16;
    private const ulong MsPerEntry = 1000;

    private readonly MemoryEngine _engine = new();
    private readonly ExecutionVerifier _verifier;

    public VerifiedGroup()
    {
        State = Open();
        _verifier = new ExecutionVerifier(State);
        State.Bootstrap(new Configuration { ClusterId = 1, Voters = [1] }, new LogPosition(1, 1));
    }

    public StateMachine State { get; }

    /// <summary>Applies a write batch as the next entry, one second after the last, and returns its result.</summary>
    public ReadOnlyMemory<byte> Apply(ReadOnlyMemory<byte> batch)
    {
        ulong index = State.Applied.Index + 1;
        Entry[] entries = [new Entry(index, 1, EntryKind.Command, EntryPayload.Encode(index * MsPerEntry, [batch], FeatureLevels.Newest))];
        ExecutedEntries executed = State.Execute(entries);
        _verifier.Check(entries, executed);
        State.Commit(executed);
        _verifier.Committed();
        return executed.Entries[0].BatchResults[0];
    }

    /// <summary>Checks that a node could start from the stored rows.</summary>
    public void CheckRestart() => Assert.Equal(State.Digest, Open().Digest);

    public void Dispose() => _engine.Dispose();

    private StateMachine Open() => new(_engine, Group, new StateLimits(), new RecordCache(CachedRecords));
}
