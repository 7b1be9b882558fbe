using System.Globalization;
using Lattice.Core.Disk;
using Lattice.Core.Upgrade;
using Lattice.Simulation.Disk;
using Lattice.Simulation.Faults;
using Lattice.Simulation.Runtime;
using Lattice.Simulation.State;

namespace Lattice.Simulation.Cluster;

/// <summary>One computer: everything that survives the death of its process.</summary>
internal sealed class Machine
{
    private const string StorePrefix = "STORE-";

    private readonly Coverage _coverage;
    private readonly List<SimulatedStateStore> _storesOfDirectories = [];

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

    /// <summary>The state of the node.</summary>
    public SimulatedStateStore Store { get; private set; }

    /// <summary>Raised when the process on this machine has died, or the power has failed.</summary>
    public event Action? Crashed;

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

    /// <summary>Whether a row of the state that it has as a standby was damaged.</summary>
    public bool HasDamagedStandby { get; set; }

    /// <summary>Whether its site was promoted without the source, so that the former primary may serve until the seal follows.</summary>
    public bool MayHaveSecondPrimary { get; set; }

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
        CrashStores();
    }

    public void PowerLost()
    {
        Process = null;
        Power.TurnOff();
        Disk.Crash();
        CrashStores();
    }

    /// <summary>
    /// For a machine with several states, as a standby has them. The rows are not on the simulated disk. A file stands for them, so that
    /// they go where their directory goes.
    /// </summary>
    public SimulatedStateStore StoreIn(string directory)
    {
        string? marker = Disk.List(directory).FirstOrDefault(name => name.StartsWith(StorePrefix, StringComparison.Ordinal));
        if (marker is null)
        {
            marker = FormattableString.Invariant($"{StorePrefix}{_storesOfDirectories.Count}");
            _storesOfDirectories.Add(new SimulatedStateStore(Random.Fork(), Power, _coverage));
            Disk.CreateDirectory(directory);
            Disk.Open(Path.Combine(directory, marker), DiskFileMode.Create).Dispose();
        }

        Disk.SyncDirectory(directory);
        return _storesOfDirectories[int.Parse(marker[StorePrefix.Length..], CultureInfo.InvariantCulture)];
    }

    /// <summary>Makes the state in a directory that of the node.</summary>
    public SimulatedStateStore UseStoreIn(string directory) => Store = StoreIn(directory);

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

    private void CrashStores()
    {
        _storesOfDirectories.Union([Store]).ToList().ForEach(store => store.Crash());
        Crashed?.Invoke();
    }
}
