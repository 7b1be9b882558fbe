using System.Net;
using System.Net.Sockets;
using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Core.Histories;
using Lattice.Core.Replay;
using Lattice.Core.Replication;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Node.Standby;
using Lattice.NodeSimulation.Archives;
using Lattice.NodeSimulation.Nodes;
using Lattice.NodeSimulation.Operators;

namespace Lattice.NodeSimulation.Standbys;

/// <summary>The machines of one site. Each runs a node or a standby, as <c>lattice start</c> decides.</summary>
internal sealed class Region
{
    private readonly Dictionary<Machine, (OtherProcess Process, StandbyNode Node)> _standbys = [];
    private readonly Dictionary<Machine, AbandonedHistoryException> _abandoned = [];
    private readonly HashSet<Machine> _joining = [];
    private readonly StandbyDefects _defects;
    private readonly SeededRandom _random;

    public Region(
        string name,
        SimulatedCluster cluster,
        SimulatedBucket target,
        ArchiveKeys keys,
        StandbyDefects defects,
        SeededRandom random,
        SimulatedTokens? tokens = null
    )
    {
        (Name, Cluster, Target, Keys, _defects, _random) = (name, cluster, target, keys, defects, random);
        Silos = new Silos(cluster, random.Fork())
        {
            Tokens = tokens,
            Archive = process => PolicyOf(Target, BucketCaller.Of(process), defects.OfPrimary),
            Standby = process => StandbyPolicyOf(BucketCaller.Of(process), defects.OfPrimary),
        };
        Console = new OperatorConsole(Silos, random.Fork());
        cluster.RunsOther = StartStandby;
        cluster.Abandon = Abandon;
        foreach (Machine machine in cluster.Machines)
        {
            machine.Crashed += () => EndStandby(machine);
        }
    }

    public string Name { get; }

    public SimulatedCluster Cluster { get; }

    public Silos Silos { get; }

    public OperatorConsole Console { get; }

    public ArchiveKeys Keys { get; }

    /// <summary><c>[archive] target</c></summary>
    public SimulatedBucket Target { get; }

    /// <summary><c>[standby] source</c> for the next start of each node; null: none.</summary>
    public SimulatedBucket? Source { get; set; }

    public TimeSpan Delay { get; set; }

    /// <summary>Whether its machines reach no bucket.</summary>
    public bool IsCutOff { get; set; }

    /// <summary>The machines whose standby reaches no peer, and is reached by none.</summary>
    public HashSet<int> Isolated { get; } = [];

    public IEnumerable<StandbyStatus> Standbys => _standbys.Values.Select(standby => standby.Node.Status);

    /// <summary>The latest time that a clock of the site shows.</summary>
    public ulong LatestMs => Cluster.Machines.Max(machine => Moment.Of(machine.Clock.GetUtcNow()));

    public ulong EarliestMs => Cluster.Machines.Min(machine => Moment.Of(machine.Clock.GetUtcNow()));

    /// <summary>Returns what the gateways say. That of a node opens when the system group has had a leader.</summary>
    public SiteAnswer[] Ask(PromotionOrder? order = null)
    {
        foreach ((_, StandbyNode node) in order is null ? [] : _standbys.Values.ToArray())
        {
            node.Obey(PromotionOrder.Decode(order!.Encode()));
        }

        return
        [
            .. from machine in Cluster.Machines
            let standby = _standbys.TryGetValue(machine, out var running) ? StandbyStatus.TryDecode(running.Node.Status.Encode()) : null
            let node = Silos.Members.GetValueOrDefault(machine.Id)
            let history = node is { Process.Alive: true } ? node.Host.History.Own : null
            select new SiteAnswer(machine.Id, standby, history is null ? [] : [history.Id, .. history.Ended]),
        ];
    }

    /// <summary>The operator sets the clocks of all machines.</summary>
    public void SetClocks(ulong nowMs)
    {
        foreach (Machine machine in Cluster.Machines)
        {
            machine.Clock.Skew += Moment.ToTime(nowMs) - machine.Clock.GetUtcNow();
        }
    }

    public void Stop()
    {
        foreach (Machine machine in Cluster.Machines)
        {
            machine.KeptDown = true;
            Cluster.PowerLost(machine, "with its site");
        }

        Silos.Members.Clear();
    }

    public void Start()
    {
        Cluster.Machines.ToList().ForEach(machine => machine.KeptDown = false);
        Cluster.StartAll();
    }

    /// <summary>Runs <c>admin export-abandoned</c> on each machine that has kept data, and then deletes that.</summary>
    public HashSet<string> ExportAbandoned()
    {
        var keys = new HashSet<string>();
        foreach (Machine machine in Cluster.Machines)
        {
            while (StandbyNode.ListFormerData(machine.Disk, machine.DataDirectory) is [.., var kept])
            {
                var options = Cluster.OptionsOf(machine) with { DataDirectory = kept };
                using (var data = AbandonedData.Open(options, machine.Disk, () => machine.StoreIn(options.StateDirectory).Open()))
                {
                    keys.UnionWith(data.LaterRecords().Select(record => System.Text.Encoding.UTF8.GetString(record.Key.Span)));
                }

                ((Core.Disk.IDisk)machine.Disk).Directories.Delete(kept);
                machine.Disk.SyncDirectory(machine.DataDirectory);
            }
        }

        return keys;
    }

    private ArchivePolicy PolicyOf(SimulatedBucket bucket, BucketCaller caller, Func<IArchiveTarget, IArchiveTarget> spoil) =>
        new("the bucket", () => spoil(bucket.ConnectAs(caller with { IsCutOff = () => IsCutOff })), () => Keys, TimeSpan.FromDays(14))
        {
            Interval = TimeSpan.FromSeconds(1),
            GapAfter = TimeSpan.FromSeconds(3),
            CleanupInterval = TimeSpan.FromSeconds(10),
            LongestPause = TimeSpan.FromSeconds(12),
        };

    private StandbyPolicy? StandbyPolicyOf(BucketCaller caller, Func<IArchiveTarget, IArchiveTarget> spoil) =>
        Source is null
            ? null
            : new StandbyPolicy(PolicyOf(Source, caller, spoil), Delay)
            {
                CheckpointInterval = TimeSpan.FromSeconds(_random.Pick([1, 5, 30])),
                LongestSilence = TimeSpan.FromSeconds(5),
            };

    private void Abandon(Machine machine, AbandonedHistoryException reason)
    {
        _abandoned[machine] = reason.Promoted is not null
            ? reason
            : throw new SimulationFailure($"Node {machine.Id} of site {Name} does not start: {reason.Message}");
        Cluster.Coverage.Count($"standby: nodes of a former primary {(reason.HasLaterWrites ? "with" : "without")} later writes");
        Cluster.ProcessDied(machine, reason.Message);
    }

    private bool StartStandby(Machine machine)
    {
        if (_standbys.ContainsKey(machine) || _joining.Remove(machine))
        {
            return _standbys.ContainsKey(machine);
        }

        machine.Power.TurnOn();
        var process = new OtherProcess(Cluster.Clock, machine.Clock) { AfterEvent = () => NoticePowerFailure(machine) };
        NodeInfo node = Silos.Describe(machine) with
        {
            Archive = PolicyOf(Target, process.Caller, static target => target),
            Standby = StandbyPolicyOf(process.Caller, target => _defects.OfSite(target, Name)),
        };
        try
        {
            _abandoned.Remove(machine, out AbandonedHistoryException? abandoned);
            if (node.Standby is null || (abandoned is null && !StandbyNode.IsDue(node, machine.Disk)))
            {
                return false;
            }

            var devices = new StandbyDevices(
                Cluster.OptionsOf(machine),
                machine.Disk,
                directory => _defects.OfStandby(machine.StoreIn(directory).Open()),
                new Connector(this, machine.Id, process),
                process,
                machine.Random.Fork(),
                new RunLog(Cluster, machine)
            )
            {
                ScrubBytesPerSecond = 1L << 40,
            };
            var standby = new StandbyNode(node, devices);
            machine.Disk.CreateDirectory(machine.DataDirectory);
            standby.Open(abandoned);
            _standbys[machine] = (process, standby);
            _ = Cluster.Spawn(() => RunAsync(machine, process, standby));
        }
        catch (PowerFailedException)
        {
            Cluster.Interrupted(machine);
        }

        return true;
    }

    private async Task RunAsync(Machine machine, OtherProcess process, StandbyNode standby)
    {
        try
        {
            await standby.RunAsync(CancellationToken.None);
            await standby.DisposeAsync();
        }
        catch (Exception) when (machine.Power.Off)
        {
            Cluster.Clock.After(0, () => NoticePowerFailure(machine));
            return;
        }

        process.Caller.After(0, () =>
        {
            Cluster.Coverage.Count(standby.Status.Cut is null ? "standby: nodes joined their peers" : "standby: nodes took over");
            EndStandby(machine);
            _joining.Add(machine);
            Cluster.Start(machine);
            _joining.Remove(machine);
        });
    }

    private void NoticePowerFailure(Machine machine)
    {
        if (machine.Power.Off && _standbys.ContainsKey(machine))
        {
            Cluster.Coverage.Count("standby: crashes at a disk operation");
            Cluster.Interrupted(machine);
        }
    }

    private void EndStandby(Machine machine)
    {
        if (_standbys.Remove(machine, out var standby))
        {
            standby.Process.Die();
        }
    }

    private sealed class Connector(Region site, int self, OtherProcess process) : IPeerConnector
    {
        public string Address => throw new NotSupportedException();

        public Task<FrameConnection?> ConnectAsync(EndPoint peer, ReadOnlyMemory<byte> beginning) => throw new NotSupportedException();

        public Task<byte[]> AskAsync(EndPoint peer, ReadOnlyMemory<byte> beginning, CancellationToken deadline)
        {
            int id = ((IPEndPoint)peer).Port;
            var refused = new SocketException((int)SocketError.ConnectionRefused);
            if (site.Isolated.Overlaps([self, id]))
            {
                return Task.FromException<byte[]>(refused);
            }

            if (site._standbys.Keys.Any(machine => machine.Id == id))
            {
                return Task.FromResult<byte[]>([(byte)OutcomeKind.NoSuchGroup]);
            }

            Task<byte[]> answer = site.Silos.CallAsync(
                from: null,
                site.Silos.Find(id),
                node => SimulatedConnector.ServeAsync(node, beginning),
                Timeout.InfiniteTimeSpan,
                refused
            );
            return process.Receive(answer).WaitAsync(deadline);
        }
    }
}
