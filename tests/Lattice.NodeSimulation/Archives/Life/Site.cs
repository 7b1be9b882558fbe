using System.Globalization;
using Lattice.Archive.Format;
using Lattice.Client;
using Lattice.Node.Hosting;
using Lattice.Node.LifeCycle;
using Lattice.Node.Status;
using Lattice.NodeSimulation.Nodes;
using Lattice.NodeSimulation.Operators;

namespace Lattice.NodeSimulation.Archives.Life;

/// <summary>Three nodes with an archive, their settings, and an application that writes numbers to one record.</summary>
internal sealed class Site
{
    public const string Key = "number";

    /// <summary>Time between two checks of the target.</summary>
    public static readonly TimeSpan Round = TimeSpan.FromSeconds(3);

    private readonly Silos _silos;
    private readonly OperatorConsole _console;
    private readonly RestoreCommand _restore;

    public Site(SimulatedCluster cluster, SimulatedBucket bucket, SeededRandom random)
    {
        Cluster = cluster;
        _silos = new Silos(cluster, random.Fork()) { Archive = process => PolicyOf(process, bucket) };
        _console = new OperatorConsole(_silos, random.Fork());
        _restore = new RestoreCommand(_silos, random.Fork());
    }

    public SimulatedCluster Cluster { get; }

    /// <summary>The key file of each node. A change takes effect at once.</summary>
    public Dictionary<int, ArchiveKeys> Keys { get; } = [];

    /// <summary><c>keep_days</c> of each node, for its next start.</summary>
    public Dictionary<int, int> KeepDays { get; } = [];

    /// <summary>The moment that the status offers; 0: none.</summary>
    public ulong NewestMs => _silos.Running.Select(node => node.Get<ArchiveState>().NewestMs).DefaultIfEmpty().Max();

    public int Archiver => Cluster.LeaderOf(0, out int node) is null ? 1 : node;

    private LatticeClient Client => _console.Client;

    public void SetClocks(TimeSpan skew) => Cluster.Machines.ToList().ForEach(machine => machine.Clock.Skew = skew);

    public void Configure(ArchiveKeys keys, int keepDays) =>
        Cluster.Machines.ToList().ForEach(machine => (Keys[machine.Id], KeepDays[machine.Id]) = (keys, keepDays));

    public void Start()
    {
        Cluster.Machines.ToList().ForEach(machine => machine.KeptDown = false);
        Cluster.StartAll();
        WaitUntilHealthy();
    }

    /// <summary>Stops all nodes as processes of their own.</summary>
    public void Stop() => StopAll(node => node.Get<NodeStop>().BeforeGrainsAsync(hasFailed: false, default));

    /// <summary>Stops all nodes as parts of applications. The last one is slow, and its grains write when they are deactivated.</summary>
    public void StopApplications(TimeSpan delay, int number)
    {
        SimulatedNode slow = _silos.Running.Last();
        foreach (SimulatedNode node in _silos.Running)
        {
            node.Get<NodeStop>().Begin(new HostingApplication(TimeSpan.FromSeconds(60), _ => Task.FromResult<string[]>([])));
        }

        StopAll(async node =>
        {
            NodeStop stop = node.Get<NodeStop>();
            await Task.Delay(node == slow ? delay : TimeSpan.Zero, node.Clock);
            await stop.BeforeGrainsAsync(hasFailed: false, default);
            if (node == slow)
            {
                await WriteAsync(number);
            }

            await stop.AfterGrainsAsync(default);
            await stop.AfterSiloAsync(default);
        });
    }

    public void Kill()
    {
        foreach (Machine machine in Cluster.Machines)
        {
            machine.KeptDown = true;
            Cluster.ProcessDied(machine, "its operator stops it");
        }

        Wait(TimeSpan.FromSeconds(1));
        Cluster.Network.CloseConnections();
        _silos.Members.Clear();
    }

    public void Restart(int node)
    {
        Cluster.ProcessDied(Cluster[node], "its operator restarts it");
        Cluster.Start(Cluster[node]);
        WaitUntilHealthy();
    }

    /// <summary>Replaces the data of the stopped nodes.</summary>
    public void Restore(Backup backup)
    {
        Cluster.Machines.ToList().ForEach(machine => _restore.Run(machine, backup.File));
        Cluster.ForgetHistory();
    }

    public void MakeArchiver(int node) => Cluster.Await("the transfer of the leadership", async () =>
        {
            while (Archiver != node)
            {
                await _console.StartAsync(OperationKind.TransferLeadership, node);
                await Cluster.DelayAsync(1_000);
            }
        });

    public void Write(int number) => Cluster.Await("a write", () => WriteAsync(number));

    /// <summary>Writes another record until the status offers a moment. An idle cluster would take a minute.</summary>
    public void WaitForArchive(ulong atMs) => Cluster.Await($"the archive up to {Moment.Text(atMs)}", async () =>
        {
            while (NewestMs < atMs)
            {
                await Cluster.RetryAsync(() => Client.PutAsync("tick", ""));
                await Cluster.DelayAsync(700);
            }
        });

    public void Wait(TimeSpan time) => Cluster.Clock.RunUntil(Cluster.Clock.Now + (long)time.TotalMicroseconds);

    private Task<ulong> WriteAsync(int number) =>
        Cluster.RetryAsync(() => Client.PutAsync(Key, number.ToString(CultureInfo.InvariantCulture)));

    private void StopAll(Func<SimulatedNode, Task> stop)
    {
        Cluster.Machines.ToList().ForEach(machine => machine.KeptDown = true);
        Cluster.Await("the stop", () => Task.WhenAll(_silos.Running.ToList().Select(StopAsync)));
        Kill();

        async Task StopAsync(SimulatedNode node)
        {
            await stop(node);
            Cluster.Clock.After(0, () => Cluster.Stopped(node.Process.Machine));
        }
    }

    private void WaitUntilHealthy() => Cluster.Await("a healthy cluster", () => new Repairs(Cluster, _console).RunAsync());

    private ArchivePolicy PolicyOf(NodeProcess process, SimulatedBucket bucket)
    {
        int node = process.Machine.Id;
        return new ArchivePolicy("the bucket", () => bucket.Connect(process), () => Keys[node], TimeSpan.FromDays(KeepDays[node]))
        {
            Interval = TimeSpan.FromSeconds(1),
            GapAfter = TimeSpan.FromSeconds(3),
            CleanupInterval = Round,
        };
    }
}
