using Lattice.Core.Upgrade;
using Lattice.Simulation.Disk;
using Lattice.Simulation.Faults;
using Lattice.Simulation.Runtime;
using Lattice.Simulation.State;

namespace Lattice.Simulation.Cluster;

/// <summary>One computer: everything that survives the death of its process.</summary>
internal sealed class Machine
{
    private readonly Coverage _coverage;

    public Machine(int id, VirtualClock clock, SeededRandom random, Coverage coverage)
    {
        _coverage = coverage;
        Id = id;
        Random = random;
        Clock = new NodeClock(clock);
        Disk = new SimulatedDisk(random.Fork(), Power, coverage);
        Store = new SimulatedStateStore(random.Fork(), Power, coverage);
    }

    public int Id { get; }

    public PowerSwitch Power { get; } = new();

    public SeededRandom Random { get; }

    public NodeClock Clock { get; }

    public SimulatedDisk Disk { get; }

    public SimulatedStateStore Store { get; }

    /// <summary>The running process, if any.</summary>
    public NodeProcess? Process { get; set; }

    /// <summary>Mean duration of a sync, in microseconds.</summary>
    public long SyncTime { get; set; } = 300;

    /// <summary>Mean time to read, store or flush a part of a snapshot, in microseconds.</summary>
    public long CopyStepTime { get; set; } = 3_000;

    /// <summary>Whether a fault prevents a restart.</summary>
    public bool KeptDown { get; set; }

    /// <summary>Whether its files were damaged, so that the node may refuse to start.</summary>
    public bool Damaged { get; set; }

    /// <summary>Whether it has the data of another cluster or of an abandoned history, so that the node may stop.</summary>
    public bool IsStranger
    {
        get;
        set => (field, WasStranger) = (value, WasStranger || value);
    }

    public bool WasStranger { get; private set; }

    /// <summary>Whether the node has refused to start, because it cannot join the history of its cluster.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>Whether the cluster had removed the node when it last met a later history.</summary>
    public bool WasRemovedBeforeRecovery { get; set; }

    /// <summary>An injected corruption that has not been detected yet, if any.</summary>
    public Corruption? Corruption
    {
        get;
        set => (field, WasCorrupted) = (value, WasCorrupted || value is not null);
    }

    public bool WasCorrupted { get; private set; }

    /// <summary>Whether a whole node has found that its data is wrong, and has neither lost that data nor served it again.</summary>
    public bool IsHalted { get; set; }

    /// <summary>Feature levels of the installed binary, if that is an earlier version.</summary>
    public LevelRange? FormerVersion { get; set; }

    /// <summary>Whether the node has always been a member and run the former version. The feature level must not exceed its own.</summary>
    public bool BlocksUpgrade { get; set; }

    /// <summary>Number of starts.</summary>
    public int Starts { get; set; }

    public string DataDirectory => FormattableString.Invariant($"/node-{Id}");

    /// <summary>The process died. The operating system still holds what the process wrote.</summary>
    public void ProcessDied()
    {
        Process = null;
        Disk.ProcessDied();
        Store.Crash();
    }

    public void PowerLost()
    {
        Process = null;
        Power.TurnOff();
        Disk.Crash();
        Store.Crash();
    }

    public void Wipe()
    {
        Disk.Wipe();
        Store.Wipe();
        Damaged = IsHalted = IsAbandoned = false;
        if (Corruption is { } gone)
        {
            CorruptionSummary.Wiped(_coverage, gone.Kind);
            Corruption = null;
        }
    }
}
