using Lattice.Cli.Cluster;
using Lattice.Client;
using Lattice.Grains;
using Lattice.Silo.Status;

namespace Lattice.Cli.Status;

/// <summary>Requests the status of a cluster.</summary>
internal static class StatusQuery
{
    // A running node answers within milliseconds. A dead one must not delay the answers of the others. If some were silent, the
    // next request waits longer for all.
    private const int NodeTimeoutMs = 500;
    private const int LongestNodeTimeoutMs = 1000;

    private const int MaxRepeats = 2;

    // The longest wait for the nodes, plus the round trip to the gateway. The client extends this if answers are late.
    private static readonly TimeSpan Attempt = TimeSpan.FromMilliseconds(1.5 * LongestNodeTimeoutMs);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// Requests the status until it is conclusive. Moving leaderships and running comparisons pass in a moment, so they are
    /// checked again. An incomplete status is requested again until the deadline.
    /// </summary>
    /// <exception cref="LatticeAccessException">The cluster rejects the token or the certificate.</exception>
    public static async Task<ClusterView> AskAsync(
        ClusterLocation location,
        TimeSpan timeout,
        CancellationToken cancellation,
        bool ignoresArchive = false
    )
    {
        if (!await GatewayProbe.AllRefuseAsync(location, cancellation))
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            deadline.CancelAfter(timeout);
            try
            {
                await using ClusterConnection connection = await ClusterConnection.OpenAsync(location, timeout, deadline.Token, Attempt);
                ClusterView view = await PollAsync(connection.Administration, ignoresArchive, deadline.Token);
                return WithFormerPrimary(await WithMirrorsAsync(view, connection.Client, cancellation), location, connection.Client);
            }
            catch (Exception e) when (!cancellation.IsCancellationRequested && IsNoAnswer(e))
            {
                // Report at least which hosts refuse connections.
            }
        }

        return await UnansweredAsync(location, cancellation);
    }

    /// <summary>Requests the status once.</summary>
    public static async Task<ClusterView> AskAsync(
        LatticeAdminClient client,
        CancellationToken cancellation,
        int nodeTimeoutMs = NodeTimeoutMs,
        bool ignoresArchive = false
    ) => ClusterView.Of(await client.StatusAsync(nodeTimeoutMs, cancellation), ignoresArchive);

    /// <summary>Returns the status if no node answers: checks which nodes refuse connections.</summary>
    public static async Task<ClusterView> UnansweredAsync(ClusterLocation location, CancellationToken cancellation) =>
        Unanswered(location, await GatewayProbe.RefusingAsync(location, cancellation));

    /// <summary>Returns the status if no node answers, given those that refuse connections.</summary>
    public static ClusterView Unanswered(ClusterLocation location, IReadOnlySet<MemberLocation> refusing) =>
        ClusterView.Unanswered(
            location.Name,
            [.. location.Members.Select(m => (new NodeStatus { Node = m.Id, Address = m.Address }, refusing.Contains(m)))]
        );

    /// <summary>Whether an exception means that no node answered.</summary>
    public static bool IsNoAnswer(Exception e) =>
        e is not LatticeAccessException
        && e is CommandFailedException or LatticeException or TimeoutException or OperationCanceledException;

    /// <summary>The mirrors are in records, whose group may be unavailable. That must not delay the status.</summary>
    private static async Task<ClusterView> WithMirrorsAsync(ClusterView view, LatticeClient client, CancellationToken cancellation)
    {
        if (view.Health is not (ClusterHealth.Healthy or ClusterHealth.Degraded))
        {
            return view;
        }

        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Attempt);
        try
        {
            return view with { Mirrors = await MirrorReport.ReadAllAsync(client, deadline.Token) };
        }
        catch (Exception e) when (e is LatticeException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return view;
        }
    }

    /// <summary>Reports addresses of <c>--endpoints</c> that answer with an ended history. The cluster knows only its members.</summary>
    private static ClusterView WithFormerPrimary(ClusterView view, ClusterLocation location, LatticeClient client)
    {
        string[] ended = [.. client.Gateways.Where(gateway => gateway.HasEndedHistory).Select(gateway => gateway.Address)];
        if (ended.Length == 0 || location.Members.Any(member => member.Id != 0))
        {
            return view;
        }

        string problem =
            $"The nodes at {string.Join(", ", ended)} still answer with a history that this cluster has left, as a former primary "
            + "does. Writes that they acknowledge are lost. Stop them.";
        return view with
        {
            Health = view.Health == ClusterHealth.Healthy ? ClusterHealth.Degraded : view.Health,
            Problems = [problem, .. view.Problems],
        };
    }

    private static async Task<ClusterView> PollAsync(LatticeAdminClient client, bool ignoresArchive, CancellationToken deadline)
    {
        ClusterView seen = await AskAsync(client, deadline, NodeTimeoutMs, ignoresArchive);
        try
        {
            int again = 0;
            while (IsIncomplete(seen) || (MayBeTransient(seen) && again++ < MaxRepeats))
            {
                await Task.Delay(PollInterval, deadline);
                seen = await AskAsync(client, deadline, LongestNodeTimeoutMs, ignoresArchive);
            }
        }
        catch (Exception e) when (IsNoAnswer(e))
        {
            // Return the latest answer.
        }

        return seen;
    }

    /// <summary>Whether a node is silent but its group still hears it: it is busy, or was just lost.</summary>
    private static bool IsIncomplete(ClusterView view) => view.GroupsPartlySeen.Count > 0;

    private static bool MayBeTransient(ClusterView view) =>
        view.GroupsWithoutLeader.Count + view.GroupsUndecided.Count + view.GroupsUnproven.Count > 0
        || view.Nodes.Any(n =>
            n.Condition is not NodeCondition.Ready and not NodeCondition.NotStarted
            && (n.Condition != NodeCondition.Unreachable || HasRecentContact(view, n))
        );

    /// <summary>Whether another node had contact with it a moment ago.</summary>
    private static bool HasRecentContact(ClusterView view, NodeView silent) =>
        view.Nodes.Any(n => n.Status.Peers.Any(link => link.Node == silent.Status.Node && link.Alive));
}
