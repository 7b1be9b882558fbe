using Lattice.Core.Divergences;
using Lattice.Core.Startup;
using Lattice.Node.Hosting;
using Lattice.Node.Settings;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>
/// The nodes of a cluster, and what Orleans does for them: the membership, and calls. As in the product, the membership changes only
/// while the system group has a leader.
/// </summary>
internal sealed class Silos
{
    private const long MembershipInterval = 300 * VirtualClock.Millisecond;

    private static readonly NodeSettings Defaults = SettingsSchema.Defaults(node: 1, peers: [], dataDirectory: "/");

    private readonly SeededRandom _random;
    private readonly SortedDictionary<int, SimulatedNode> _latest = [];

    public Silos(SimulatedCluster cluster, SeededRandom random)
    {
        (Cluster, _random) = (cluster, random);
        Halts = new Halts(this, random.Fork());
        cluster.OpenNode = Open;
        cluster.Halt = Halts.Halt;
        cluster.Reopen = (machine, reason) => _latest[machine.Id].Host.ReportFatal(reason);
        UpdateMembership();
    }

    public SimulatedCluster Cluster { get; }

    /// <summary>Returns the settings of the archive for a new process. Null: the nodes have none.</summary>
    public Func<NodeProcess, ArchivePolicy>? Archive { get; init; }

    /// <summary>Returns the settings of the standby for a new process, if it has them. Null: the nodes are never a standby.</summary>
    public Func<NodeProcess, StandbyPolicy?>? Standby { get; init; }

    /// <summary>Null: clients need no token.</summary>
    public SimulatedTokens? Tokens { get; init; }

    /// <summary>The nodes with <c>on_divergence = "rebuild"</c>.</summary>
    public IReadOnlySet<int> Rebuilding { get; init; } = new HashSet<int>();

    /// <summary>Changes the settings of a node.</summary>
    public Func<NodeSettings, NodeSettings> Configure { get; init; } = static settings => settings;

    public Halts Halts { get; }

    /// <summary>Answers of peers that have arrived after the start that asked for them (<see cref="SimulatedConnector"/>).</summary>
    public Dictionary<(int Node, int Peer), byte[]> LateAnswers { get; } = [];

    /// <summary>The processes that the membership lists. Some may have died.</summary>
    public SortedDictionary<int, SimulatedNode> Members { get; } = [];

    /// <summary>The process that hosts the admin grain; null before the first call.</summary>
    public SimulatedNode? AdminHost { get; set; }

    public IEnumerable<SimulatedNode> Running => _latest.Values.Where(node => node.Process.Alive);

    /// <summary>The latest process of a node; null if it has never started.</summary>
    public SimulatedNode? Find(int node) => _latest.GetValueOrDefault(node);

    /// <summary>Returns a node as its configuration file describes it. The options of its replicas come from the run's profile.</summary>
    public NodeInfo Describe(Machine machine)
    {
        PeerSettings[] peers =
        [
            .. Cluster.Machines.Select(m => new PeerSettings(m.Id, SimulatedNode.AddressOf(m.Id), SimulatedNode.AddressOf(m.Id))),
        ];
        NodeSettings defaults = Defaults with { Node = machine.Id, File = "/etc/node.toml" };
        NodeSettings settings = defaults with
        {
            Cluster = defaults.Cluster with { Peers = peers, ReplaceAfter = TimeSpan.Zero, SplitBytes = 0 },
            Performance = defaults.Performance with { WorkerThreads = 1, MemoryBytes = 1L << 30 },
            Storage = defaults.Storage with { DataDirectory = machine.DataDirectory },
            Verification = defaults.Verification with { RebuildsOnDivergence = Rebuilding.Contains(machine.Id) },
            Security = defaults.Security with { TokensFile = Tokens?.Path ?? "" },
        };
        return new NodeInfo(Configure(settings), machine.Clock.GetUtcNow())
        {
            Version = "simulated",
            ReadMachine = static () => new ReportedMachine { Cores = 1, Kernel = "simulated" },
        };
    }

    /// <summary>Makes a call over the network. A lost request or reply ends with a timeout.</summary>
    /// <param name="from">The caller; null for a client.</param>
    /// <param name="refusal">The failure if the process does not run.</param>
    public Task<T> CallAsync<T>(
        SimulatedNode? from,
        SimulatedNode? to,
        Func<SimulatedNode, Task<T>> handle,
        TimeSpan timeout,
        Exception refusal
    )
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (to is null)
        {
            return Task.FromException<T>(refusal);
        }

        if (from?.Process.Alive != false)
        {
            Send(from, to, () =>
            {
                if (to.Process.Alive)
                {
                    to.Process.Enter(() => _ = Task.Run(AnswerAsync));
                }
                else
                {
                    Reply(Task.FromException<T>(refusal));
                }
            });
        }

        return done.Task.WaitAsync(timeout, from?.Clock ?? (TimeProvider)Cluster.Clock);

        async Task AnswerAsync()
        {
            Task<T> answer = handle(to);
            await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // A machine whose power has failed sends nothing, even if its process has not ended yet.
            if (to.Process.Alive && answer.Exception?.InnerException is not PowerFailedException)
            {
                Reply(answer);
            }
        }

        void Reply(Task<T> answer) => Send(to, from, () =>
            {
                if (from is null)
                {
                    done.SetFromTask(answer);
                }
                else
                {
                    from.Process.Enter(() => done.SetFromTask(answer));
                }
            });
    }

    private void Send(SimulatedNode? from, SimulatedNode? to, Action deliver)
    {
        if (from == to)
        {
            Cluster.Clock.After(20, deliver);
        }
        else
        {
            Cluster.Network.Send(from?.Id ?? 0, to?.Id ?? 0, bytes: 200, mayDuplicate: false, deliver);
        }
    }

    private void Open(NodeProcess process, NodeCoreOptions options, NodeDevices devices)
    {
        var node = new SimulatedNode(this, process, options with { MaxHeldLogBytes = Archive is null ? 0 : 1L << 30 }, devices);
        _latest[node.Id] = node;
        process.Died += () => NoticeDeath(node.Id);
    }

    // The connections of a killed process close. Those of a machine without power do not.
    private void NoticeDeath(int id)
    {
        foreach (SimulatedNode other in Running.Where(_ => _random.Chance(0.5)))
        {
            other.Process.After(_random.Between(100L, 100_000L), () => other.Host.PeerDown(id));
        }
    }

    private void UpdateMembership()
    {
        Cluster.Clock.After(MembershipInterval, UpdateMembership);
        foreach (SimulatedNode node in Cluster.LeaderOf(0, out _) is null ? [] : _latest.Values.ToArray())
        {
            if (node.Process.Alive)
            {
                Members[node.Id] = node;
            }
            else if (_random.Chance(0.2))
            {
                Members.Remove(node.Id);
            }
        }
    }
}
