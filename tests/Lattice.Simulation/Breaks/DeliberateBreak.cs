using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.Upgrade;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Breaks;

/// <summary>
/// A rule that is broken on purpose, outside of the product's code, to prove that the simulation detects it. The base class
/// breaks nothing.
/// </summary>
internal class DeliberateBreak
{
    private static readonly SortedDictionary<string, (string What, Func<DeliberateBreak> Create)> Known = new(StringComparer.Ordinal)
    {
        ["acknowledge-before-sync"] = ("nodes acknowledge entries and votes before they are synced", () => new AcknowledgeBeforeSync()),
        ["lying-disk"] = ("disks confirm a sync before they perform it", () => new LyingDisk()),
        ["vote-twice"] = ("a rejected vote is changed to a granted one in transit", () => new VoteTwice()),
        ["skip-noop"] = ("a new leader answers reads before it has committed an entry of its term", () => new SkipNoop()),
        ["forget-session"] = ("commands reach the replicas without their session", () => new ForgetSession()),
        ["forget-last-changes"] = ("slots move without the records that changed meanwhile", () => new ForgetLastChanges()),
        ["own-early"] = ("a group owns slots before the other one has given them up", () => new OwnEarly()),
        ["serve-after-move"] = ("a group still answers reads of slots that another group serves", () => new ServeAfterMove()),
        ["forget-session-in-move"] = ("a group forgets the results of slots that it gives up", () => new ForgetSessionInMove()),
        ["finalize-early"] = ("nodes of the former version announce the newest feature level", () => new FinalizeEarly()),
        ["read-without-lock"] = ("transactions over groups do not lock the keys that they only read", () => new ReadWithoutLock()),
        ["abort-after-commit"] = ("nodes abort committed transactions whose client is gone", () => new AbortAfterCommit()),
        ["recover-without-ticket"] = ("nodes abort transactions that their clients can still commit", () => new RecoverWithoutTicket()),
        ["watch-late-after-move"] = ("watches skip the first changes after their slots have moved", () => new WatchLateAfterMove()),
        ["follower-reads"] = ("any replica answers linearizable reads from its local state", () => new FollowerReads()),
    };

    public static IEnumerable<(string Name, string What)> All => Known.Select(k => (k.Key, k.Value.What));

    /// <summary>Creates a break by name; null or empty: nothing is broken.</summary>
    public static DeliberateBreak Create(string? name)
    {
        if (string.IsNullOrEmpty(name))
        {
            return new DeliberateBreak();
        }

        return Known.TryGetValue(name, out (string What, Func<DeliberateBreak> Create) found)
            ? found.Create()
            : throw new ArgumentException($"Unknown break '{name}'. Known ones: {string.Join(", ", Known.Keys)}.", nameof(name));
    }

    /// <summary>Whether frames have the id of their cluster.</summary>
    public virtual bool NamesCluster => true;

    public virtual void Install(Machine machine, VirtualClock clock) { }

    public virtual NodeCoreOptions Change(NodeCoreOptions options) => options;

    /// <summary>The message to send instead of this one; null: unchanged.</summary>
    public virtual Message? Rewrite(Message message) => null;

    public virtual bool Drops(uint group, Message message) => false;

    /// <summary>The write batch to execute instead of the client's.</summary>
    public virtual ReadOnlyMemory<byte> RewriteWrite(ReadOnlyMemory<byte> batch) => batch;

    /// <summary>The write batch that a certain replica executes instead of the client's.</summary>
    public virtual ReadOnlyMemory<byte> RewriteWrite(Replica replica, ReadOnlyMemory<byte> batch) => RewriteWrite(batch);

    /// <summary>The outcome of a query batch that the client gets instead of the replica's.</summary>
    public virtual Outcome RewriteAnswer(Replica replica, ReadOnlyMemory<byte> query, Outcome outcome) => outcome;

    /// <summary>False: a frame seems to be of its receiver's history.</summary>
    public virtual bool NamesHistory => true;

    /// <summary>The feature levels that a node reports to its peers.</summary>
    public virtual LevelRange Announce(LevelRange supported) => supported;

    /// <summary>Whether the replica answers a linearizable query from its local state, without a quorum.</summary>
    public virtual bool AnswersLocally(Replica replica) => false;
}
