using Lattice.Client;
using Lattice.Core.Catalog;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Node.Tokens;
using Lattice.NodeSimulation.Nodes;
using Lattice.NodeSimulation.Standbys;
using Lattice.Simulation.Library;

namespace Lattice.NodeSimulation.Withdrawals;

/// <summary>Tokens that are revoked, rotated and narrowed, and one that stays. The secret of each is its name.</summary>
internal sealed class LeakedSecrets(SimulatedCluster cluster, SeededRandom random)
{
    private const string Kept = "kept";
    private const string Revoked = "revoked";
    private const string Rotated = "rotated";
    private const string Narrowed = "narrowed";
    private const string RotatedOfFile = SimulatedTokens.Guest;

    // The clocks of the nodes differ, and a rotation ends at a time.
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(1);

    public async Task CreateAsync(Region site, int node)
    {
        foreach (string name in (string[])[Kept, Revoked, Rotated, Narrowed])
        {
            await ChangeAsync(site, node, admin => admin.CreateTokenAsync(SimulatedTokens.Create(name, LatticeRole.Write), "operator"));
        }
    }

    public async Task WithdrawAsync(Region site, int node)
    {
        await ChangeAsync(site, node, admin => admin.RevokeTokenAsync(Revoked, "operator"));
        await ChangeAsync(site, node, admin => admin.UpdateTokenAsync(new TokenChange(Narrowed) { Role = LatticeRole.Read }, "operator"));

        // The second rotation removes the first secret from the cluster's tokens.
        foreach ((string name, string secret) in new[] { (Rotated, "second"), (Rotated, "third"), (RotatedOfFile, "fourth") })
        {
            var rotation = new TokenRotation(name, AccessToken.HashOf(secret), TimeSpan.Zero, ExpiresAt: null);
            await ChangeAsync(site, node, admin => admin.RotateTokenAsync(rotation, "operator"));
        }
    }

    /// <summary>Makes changes that grant nothing, in a history that may not know of the withdrawals yet.</summary>
    public async Task ChangeAfterRecoveryAsync(Region site, int node)
    {
        Func<LatticeAdminClient, Task<TokenReply>>[] changes =
        [
            admin => admin.CreateTokenAsync(SimulatedTokens.Create("other", LatticeRole.Read), "operator"),
            admin => admin.UpdateTokenAsync(new TokenChange(Narrowed) { QuotaRequests = 1_000 }, "operator"),
            admin =>
                admin.RotateTokenAsync(new TokenRotation(Narrowed, AccessToken.HashOf("fifth"), TimeSpan.FromDays(1), null), "operator"),
            admin => admin.RotateTokenAsync(new TokenRotation(Revoked, AccessToken.HashOf("sixth"), TimeSpan.Zero, null), "operator"),
        ];
        foreach (Func<LatticeAdminClient, Task<TokenReply>> change in changes.Where(_ => random.Chance(0.5)))
        {
            await ChangeAsync(site, node, change);
        }
    }

    /// <summary>Checks each node from the moment at which it knows a leader until it has recorded the withdrawals.</summary>
    public async Task RequireWithdrawnAsync(Region site, IReadOnlyCollection<Machine> machines)
    {
        for (var waiting = new HashSet<int>(machines.Select(machine => machine.Id)); waiting.Count > 0; await cluster.DelayAsync(5))
        {
            foreach (SimulatedNode node in site.Silos.Running.Where(node => waiting.Contains(node.Id) && Serves(node)))
            {
                if (FindRevived(node) is { } name)
                {
                    throw new SimulationFailure($"Node {node.Id} serves with the former rights of the token '{name}'.");
                }

                RequireOthersValid(node);
                if (HasRecorded(node))
                {
                    waiting.Remove(node.Id);
                }
            }
        }
    }

    /// <summary>Returns a token with which a client could do more than before the recovery; null if there is none.</summary>
    public static string? FindRevived(SimulatedNode node) => FindRevived(node, node.Get<TokenStore>().Current);

    private static string? FindRevived(SimulatedNode node, IEnumerable<TokenRecord> tokens) =>
        tokens
            .Where(token => token.Name is Narrowed or Revoked || token.Hash == AccessToken.HashOf(token.Name))
            .Where(token => token.RefusalAt(node.Clock.GetUtcNow() + ClockTolerance) is null)
            .FirstOrDefault(token => token is { Name: Revoked or Rotated or RotatedOfFile } or { Name: Narrowed, Role: LatticeRole.Write })
            ?.Name;

    private static bool Serves(SimulatedNode node) => node.Host.LeaderOf(SystemCatalog.Group) != 0 && node.Host.Tokens.Revision > 0;

    /// <summary>Backups and nodes of earlier versions have only that record.</summary>
    private static bool HasRecorded(SimulatedNode node)
    {
        ClusterTokens stored = ClusterTokens.Decode(node.Host.Tokens.Value);
        return FindRevived(node, stored.All) is null && stored.RevokedOfFiles.Any(token => token.Name == RotatedOfFile);
    }

    private static void RequireOthersValid(SimulatedNode node)
    {
        foreach (string secret in (string[])[SimulatedTokens.Operator, Kept, Narrowed])
        {
            if (node.Get<ITokenAuthorizer>().FindValid(secret) is null)
            {
                throw new SimulationFailure($"Node {node.Id} rejects the valid token '{secret}'.");
            }
        }
    }

    private async Task ChangeAsync(Region site, int node, Func<LatticeAdminClient, Task<TokenReply>> change)
    {
        var pool = new SimulatedGatewayPool(site.Cluster, random.Fork())
        {
            Connect = _ => new ClientConnection(site.Silos, node, SimulatedTokens.Operator),
        };
        LatticeAdminClient admin = pool.CreateClient(options => options.AttemptTimeout = TimeSpan.FromSeconds(10)).Administration;
        while (await ClusterTasks.IsRefusedAsync(cluster.RetryAsync(() => change(admin))))
        {
            await cluster.DelayAsync(500);
        }
    }
}
