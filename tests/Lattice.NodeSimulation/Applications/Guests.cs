using Lattice.Client;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.NodeSimulation.Nodes;
using Lattice.Simulation.Library;

namespace Lattice.NodeSimulation.Applications;

/// <summary>Clients that must not reach the bank's records in any state of the cluster, and a token that the operator revokes.</summary>
internal sealed class Guests(Silos silos, LatticeAdminClient admin, SeededRandom random)
{
    private const string Account = "account/0";

    private readonly SimulatedCluster _cluster = silos.Cluster;
    private readonly LatticeClient _guest = ClientConnection.CreateClient(silos, SimulatedTokens.Guest, random.Fork(), timeoutSeconds: 2);
    private readonly LatticeClient _stranger = ClientConnection.CreateClient(silos, token: null, random.Fork(), timeoutSeconds: 2);
    private int _visitors;

    private string Visitor => $"visitor-{_visitors}";

    /// <summary>Creates a token in the healthy cluster. <see cref="RunAsync"/> revokes it.</summary>
    public async Task InviteAsync()
    {
        _visitors++;
        await ChangeAsync(() => admin.CreateTokenAsync(SimulatedTokens.Create(Visitor, LatticeRole.Read), "operator"));
        await RequireOnAllNodesAsync(isAccepted: true);
    }

    public Task RunAsync(CancellationToken stop) => Task.WhenAll(TrespassAsync(stop), RevokeAsync());

    /// <summary>In a healthy cluster, every node rejects the revoked token, and enforces the quota of bytes.</summary>
    public async Task CheckAsync()
    {
        await RequireOnAllNodesAsync(isAccepted: false);
        for (int record = 0; await TryFillAsync(record); record++)
        {
            if (record == 20)
            {
                throw new SimulationFailure($"A token with a quota of {SimulatedTokens.GuestBytes} bytes has stored ten times as much.");
            }

            await _cluster.DelayAsync(300);
        }

        _cluster.Coverage.Count("tokens: quotas of bytes reached");
    }

    private async Task<bool> TryFillAsync(int record)
    {
        try
        {
            await _cluster.RetryAsync(() => _guest.PutAsync($"{SimulatedTokens.GuestPrefix}{record}", new string('x', 1_000)));
            return true;
        }
        catch (LatticeQuotaException)
        {
            return false;
        }
    }

    private async Task TrespassAsync(CancellationToken stop)
    {
        Operation[] transfer =
        [
            Operation.Delete(LibraryTypes.Bytes($"{SimulatedTokens.GuestPrefix}none")),
            Operation.Increment(LibraryTypes.Bytes(Account)),
        ];
        (string What, Func<LatticeClient, Task> Call)[] attempts =
        [
            ("read an account", client => client.GetAsync(Account)),
            ("written an account", client => client.PutAsync(Account, "1000")),
            ("made a transaction with an account", client => client.ExecuteAsync(new Command([], transfer))),
            ("scanned all records", async client => await client.ScanAsync().CountAsync()),
            ("written etcd's counter", client => client.Etcd.PutAsync("counter", LibraryTypes.Bytes("0"))),
            ("listed the tokens", client => client.Administration.TokensAsync()),
        ];
        while (!stop.IsCancellationRequested)
        {
            (string what, Func<LatticeClient, Task> call) = random.Pick(attempts);
            try
            {
                await call(random.Chance(0.8) ? _guest : _stranger);
                throw new SimulationFailure($"A client without the permission has {what}.");
            }
            catch (LatticeException e) when (e is LatticeAccessException or LatticeQuotaException || ClusterTasks.IsExpected(e))
            {
                _cluster.Coverage.Count("tokens: requests rejected", e is LatticeAccessException ? 1 : 0);
            }

            await _cluster.DelayAsync(1 + random.Exponential(300));
        }
    }

    private async Task RevokeAsync()
    {
        await _cluster.DelayAsync(random.Between(0, 3_000));
        await ChangeAsync(() => admin.RevokeTokenAsync(Visitor, "operator"));
    }

    private async Task ChangeAsync(Func<Task<TokenReply>> change)
    {
        while (await ClusterTasks.IsRefusedAsync(_cluster.RetryAsync(change)))
        {
            await _cluster.DelayAsync(500);
        }
    }

    private async Task RequireOnAllNodesAsync(bool isAccepted)
    {
        foreach (Machine machine in _cluster.Machines)
        {
            // A follower applies the change a moment after the leader.
            for (int attempt = 0; await AcceptsVisitorAsync(machine.Id) != isAccepted; attempt++)
            {
                if (attempt == 50)
                {
                    throw new SimulationFailure($"Node {machine.Id} {(isAccepted ? "rejects a valid" : "accepts a revoked")} token.");
                }

                await _cluster.DelayAsync(200);
            }
        }
    }

    /// <summary>Returns null if the node does not answer.</summary>
    private async Task<bool?> AcceptsVisitorAsync(int node)
    {
        try
        {
            await new ClientConnection(silos, node, Visitor).TopologyAsync();
            return true;
        }
        catch (Exception e) when (e is LatticeAccessException or IOException or TimeoutException)
        {
            return e is LatticeAccessException ? false : null;
        }
    }
}
