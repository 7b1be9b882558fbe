using System.Runtime.InteropServices;
using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.State;
using Lattice.Core.Tracing;
using Lattice.Core.Verification;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Faults;

/// <summary>Corrupts memory and disks, one machine at a time. A node that detects it stops and loses what it had acknowledged.</summary>
internal static class CorruptionFaults
{
    private const long LateHeads = 300 * VirtualClock.Millisecond;

    public static IEnumerable<Fault> All =>
        [
            new(CorruptionKinds.StoredBit, FlipStoredBit),
            new(CorruptionKinds.LostRow, LoseRow),
            new(CorruptionKinds.CachedBit, (cluster, random) => Drill(cluster, random, CorruptionKinds.CachedBit, FaultKind.Cache)),
            new(CorruptionKinds.HeadBit, FlipHeadBit),
            new(CorruptionKinds.ExecutedBit, (cluster, random) => Drill(cluster, random, CorruptionKinds.ExecutedBit, FaultKind.Memory)),
            new(CorruptionKinds.Command, (cluster, random) => Drill(cluster, random, CorruptionKinds.Command, FaultKind.Command)),
            new(CorruptionKinds.Message, (cluster, random) => Drill(cluster, random, CorruptionKinds.Message, FaultKind.Protocol)),
            new(CorruptionKinds.AppliedIndex, AdvanceAppliedIndex),
            new(CorruptionKinds.EntryBit, FlipEntryBit),
        ];

    /// <summary>Reads everything that a machine stores, like the product's scrub.</summary>
    public static void Scrub(SimulatedCluster cluster, Machine machine)
    {
        if (machine.Process is not { Alive: true } process)
        {
            return;
        }

        foreach (uint group in cluster.Groups)
        {
            process.Enter(() =>
            {
                try
                {
                    if (process.Core.Find(group) is { } replica)
                    {
                        // The heads arrive late, so that writes overtake them.
                        HeadFiller? heads = replica.Loop.State.Records.Heads?.BeginFill(fill =>
                            cluster.Clock.After(LateHeads, () => process.Enter(() => replica.Do(_ => fill())))
                        );
                        using GroupSnapshot view = replica.Loop.State.OpenSnapshot();
                        StateCheck.Run(view, DivergencePhase.Scrub, heads: heads);
                        process.Core.Heads.Sweep();
                        replica.Loop.State.Records.CheckCached();
                        replica.Loop.Log.ThrowIfDamaged([.. replica.Loop.Log.Cached]);
                    }
                }
                catch (StateDivergenceException e)
                {
                    cluster.Diverged(machine, e.Divergence);
                }
            });
        }
    }

    private static Machine? Pick(SimulatedCluster cluster, SeededRandom random)
    {
        Machine machine = random.Pick([.. cluster.Machines]);
        return cluster.Machines.All(m => m.Corruption is null) && Losses.MayLose(cluster, machine) ? machine : null;
    }

    private static Healing? FlipStoredBit(SimulatedCluster cluster, SeededRandom random) =>
        Pick(cluster, random) is { } machine && machine.Store.FlipBit(random) is { } isThere
            ? Start(cluster, random, machine, new Corruption(CorruptionKinds.StoredBit, isThere))
            : null;

    /// <summary>
    /// Removes the row while the node is down. On a running node only the scrub would detect it, and reads before that would miss
    /// the row.
    /// </summary>
    private static Healing? LoseRow(SimulatedCluster cluster, SeededRandom random)
    {
        if (Pick(cluster, random) is not { } machine)
        {
            return null;
        }

        cluster.ProcessDied(machine, "killed");
        return machine.Store.LoseRecord(random) is { } isThere
            ? Start(cluster, random, machine, new Corruption(CorruptionKinds.LostRow, isThere))
            : Healing.None;
    }

    private static Healing? FlipHeadBit(SimulatedCluster cluster, SeededRandom random)
    {
        if (
            Pick(cluster, random) is not { Process: { Paused: false } process } machine
            || !process.Core.Heads.FlipBit(new Random(random.Next(int.MaxValue)))
        )
        {
            return null;
        }

        return Start(
            cluster,
            random,
            machine,
            new Corruption(CorruptionKinds.HeadBit, () => ReferenceEquals(machine.Process, process) && IsDamaged(process.Core.Heads))
        );
    }

    private static bool IsDamaged(HeadTable heads)
    {
        try
        {
            heads.Sweep();
            return false;
        }
        catch (StateDivergenceException)
        {
            return true;
        }
    }

    private static Healing? Drill(SimulatedCluster cluster, SeededRandom random, string name, FaultKind kind)
    {
        if (
            Pick(cluster, random) is not { Process: { Paused: false } process } machine
            || process.Core.Find(random.Pick([.. cluster.Groups])) is not { } replica
        )
        {
            return null;
        }

        // Only a damaged cache entry can still do harm later, unless it was evicted. Everything else shows when the states are
        // compared at the end.
        var corruption = new Corruption(name, () =>
            kind == FaultKind.Cache
            && ReferenceEquals(machine.Process, process)
            && replica.Loop.State.Records.FindDamagedInCache() is not null
        );
        bool done = false;
        int seed = random.Next(int.MaxValue);
        machine.Corruption = corruption;
        process.Enter(() =>
        {
            replica.Do(r =>
            {
                // A leader replies to clients before the others could detect a difference.
                r.Faults.ExcludesLeader = true;
                done = r.Faults.Inject(kind, new Random(seed)) is not null;
            });
            replica.Run();
        });
        if (machine.Corruption is null || machine.IsHalted)
        {
            // Detected immediately.
            CorruptionSummary.Injected(cluster.Coverage, name);
            return Healing.None;
        }

        machine.Corruption = null;
        return done ? Start(cluster, random, machine, corruption) : null;
    }

    /// <summary>Reproduces the bug of etcd 3.5: after a crash the applied index is ahead of the data.</summary>
    private static Healing? AdvanceAppliedIndex(SimulatedCluster cluster, SeededRandom random)
    {
        if (Pick(cluster, random) is not { Process: not null } machine)
        {
            return null;
        }

        uint group = random.Pick([.. cluster.Groups.Skip(1)]);
        byte[]? reached = machine.Store.MetaOf(group);
        cluster.ProcessDied(machine, "killed");
        return reached is not null && machine.Store.KeepMetaAlone(group, reached)
            ? Start(cluster, random, machine, new Corruption(CorruptionKinds.AppliedIndex, () => false))
            : Healing.None;
    }

    private static Healing? FlipEntryBit(SimulatedCluster cluster, SeededRandom random)
    {
        if (
            Pick(cluster, random) is not { Process: { Paused: false } process } machine
            || process.Core.Find(random.Pick([.. cluster.Groups])) is not { } replica
        )
        {
            return null;
        }

        // Picks one of the newest entries: older ones are applied everywhere and not read again.
        Entry[] entries = [.. replica.Loop.Log.Cached.TakeLast(4).Where(e => e is { Kind: EntryKind.Command, Data.Length: > 0 })];
        if (entries.Length == 0)
        {
            return null;
        }

        Entry entry = random.Pick(entries);
        MemoryMarshal.AsMemory(entry.Data).Span[random.Next(entry.Data.Length)] ^= (byte)(1 << random.Next(8));
        return Start(
            cluster,
            random,
            machine,
            new Corruption(CorruptionKinds.EntryBit, () =>
                ReferenceEquals(machine.Process, process) && replica.Loop.Log.Cached.Contains(entry, ReferenceEqualityComparer.Instance)
            )
        );
    }

    private static Healing Start(SimulatedCluster cluster, SeededRandom random, Machine machine, Corruption corruption)
    {
        machine.Corruption = corruption;
        CorruptionSummary.Injected(cluster.Coverage, corruption.Kind);
        cluster.Trace.Line(machine.Id, $"CORRUPTED: {corruption.Kind}");
        return Healing.Between(random, 500, 5_000, () => Scrub(cluster, machine));
    }
}
