using Lattice.Client.Core.Gateways;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Protocol.Calls;

namespace Lattice.Client;

/// <summary>
/// Status and administration of a cluster (<see cref="LatticeClient.Administration"/>). All members are thread-safe. They throw a
/// <see cref="LatticeException"/> if no node answers in time or the cluster rejects the token. A method that changes something throws a
/// <see cref="LatticeAdminException"/> if the change was not made.
/// </summary>
public sealed class LatticeAdminClient
{
    private readonly GatewayCalls _calls;

    internal LatticeAdminClient(GatewayCalls calls) => _calls = calls;

    /// <summary>Returns the status of all nodes.</summary>
    /// <param name="timeoutMs">Milliseconds until a silent node counts as unreachable.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public Task<ClusterStatus> StatusAsync(int timeoutMs = 500, CancellationToken cancellation = default) =>
        _calls.CallAsync(AdminCalls.Status, new StatusArguments(timeoutMs), cancellation);

    /// <summary>Returns the recent events of one node or of all members, merged in causal order.</summary>
    /// <param name="node">Id of the node; null for all members.</param>
    /// <param name="group">Only events of this group and of whole nodes; null for all groups.</param>
    /// <param name="last">Maximum number of events. The newest are returned.</param>
    /// <param name="timeoutMs">Milliseconds until a silent node counts as unreachable.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public Task<TraceStory> TraceAsync(
        int? node = null,
        uint? group = null,
        int last = 200,
        int timeoutMs = 500,
        CancellationToken cancellation = default
    ) => _calls.CallAsync(AdminCalls.Trace, new TraceArguments(node ?? 0, group, last, timeoutMs), cancellation);

    /// <summary>Shuts a node down gracefully, as SIGTERM does.</summary>
    /// <returns>Always true.</returns>
    /// <exception cref="LatticeAdminException">The node is unknown or unreachable.</exception>
    public async Task<bool> StopNodeAsync(int node, CancellationToken cancellation = default)
    {
        if (!await TryStopNodeAsync(node, cancellation).ConfigureAwait(false))
        {
            throw new LatticeAdminException($"Node {node} has not confirmed its stop: it does not respond, or is not in this cluster.");
        }

        return true;
    }

    /// <summary>Returns false if the node is unreachable.</summary>
    internal Task<bool> TryStopNodeAsync(int node, CancellationToken cancellation) =>
        _calls.CallAsync(AdminCalls.StopNode, new NodeArguments(node), cancellation);

    /// <summary>Injects a fault into a node, to practise the recovery.</summary>
    /// <param name="node">Id of the node.</param>
    /// <param name="kind"><c>memory</c>, <c>cache</c>, <c>disk</c>, <c>command</c> or <c>protocol</c>.</param>
    /// <param name="group">The group whose replica is affected.</param>
    /// <param name="who">The operator's name, for the node's log.</param>
    /// <param name="cancellation">Stops waiting. The fault may still be injected.</param>
    /// <exception cref="LatticeAdminException">The node has refused the drill, or does not respond.</exception>
    public async Task<DrillReply> DrillAsync(int node, string kind, uint group, string who, CancellationToken cancellation = default)
    {
        var arguments = new DrillArguments(node, kind, group, who);
        DrillReply reply = await _calls.CallOnceAsync(AdminCalls.Drill, arguments, cancellation).ConfigureAwait(false);
        return reply.IsDone ? reply : throw new LatticeAdminException(reply.Message);
    }

    /// <summary>Returns the incidents in which replicas of a group differed, newest first.</summary>
    public Task<IncidentHistory> IncidentsAsync(CancellationToken cancellation = default) =>
        _calls.CallAsync(AdminCalls.Incidents, NoArguments.Instance, cancellation);

    /// <summary>Starts a full verification of a node's data, or returns its progress.</summary>
    public Task<VerifyProgress> VerifyAsync(int node, bool begin, CancellationToken cancellation = default) =>
        _calls.CallAsync(AdminCalls.Verify, new VerifyArguments(node, begin), cancellation);

    /// <summary>
    /// Returns what an operation would do, and what the operator has to confirm.
    /// </summary>
    public Task<OperationPlan> PlanOperationAsync(OperationRequest request, CancellationToken cancellation = default) =>
        _calls.CallAsync(AdminCalls.PlanOperation, request, cancellation);

    /// <summary>Starts an operation, once for each id. <see cref="FindOperationAsync"/> tells how it ends.</summary>
    /// <exception cref="LatticeAdminException">The cluster has refused to start it.</exception>
    public async Task<OperationReport> StartOperationAsync(OperationRequest request, CancellationToken cancellation = default)
    {
        OperationReport report = await _calls.CallAsync(AdminCalls.StartOperation, request, cancellation).ConfigureAwait(false);
        return report.Refusal is { } refusal ? throw new LatticeAdminException(refusal) : report;
    }

    /// <summary>Returns the progress of an operation; null if the id is unknown.</summary>
    public Task<OperationReport?> FindOperationAsync(Guid id, CancellationToken cancellation = default) =>
        _calls.CallAsync(AdminCalls.FindOperation, new OperationArguments(id), cancellation);

    /// <summary>Cancels an operation. Succeeds if it is cancelled already.</summary>
    /// <returns>Never null.</returns>
    /// <exception cref="LatticeAdminException">The id is unknown, or the operation has ended by itself.</exception>
    public async Task<OperationReport?> CancelOperationAsync(Guid id, string who, CancellationToken cancellation = default)
    {
        OperationReport report = await _calls
            .CallAsync(AdminCalls.CancelOperation, new CancelArguments(id, who), cancellation)
            .ConfigureAwait(false)
            ?? throw new LatticeAdminException($"There is no operation {id}. Nothing was cancelled.");
        if (report is { HasEnded: true, CancelledBy: null })
        {
            string how = report.State == OperationState.Done ? "succeeded" : "failed";
            throw new LatticeAdminException(
                $"'{report.Request.Title}' is not running: it {how} at {report.EndedAt:HH:mm:ss} UTC. Nothing was cancelled."
            );
        }

        return report;
    }

    /// <summary>Returns the latest operations and their events.</summary>
    public Task<OperationHistory> OperationsAsync(CancellationToken cancellation = default) =>
        _calls.CallAsync(AdminCalls.Operations, NoArguments.Instance, cancellation);

    /// <summary>Returns the cluster's access tokens.</summary>
    public Task<TokenReply> TokensAsync(CancellationToken cancellation = default) =>
        CallTokensAsync(AdminCalls.Tokens, NoArguments.Instance, cancellation);

    /// <summary>Creates an access token. The caller generates it, and sends only its hash.</summary>
    /// <exception cref="LatticeAdminException">The name is taken, the token is invalid, or the cluster has no majority.</exception>
    public Task<TokenReply> CreateTokenAsync(TokenRecord token, string who, CancellationToken cancellation = default) =>
        ChangeTokensAsync(AdminCalls.CreateToken, new CreateTokenArguments(token, who), cancellation);

    /// <summary>Changes the role, grants or quotas of an access token that the cluster stores, like <c>lattice token update</c>.</summary>
    /// <param name="change">The token's name, and what changes.</param>
    /// <param name="who">The operator's name, for the audit log.</param>
    /// <param name="cancellation">Stops waiting. The token may still be changed.</param>
    /// <exception cref="LatticeAdminException">The name is unknown, the change is invalid, or the cluster has no majority.</exception>
    public Task<TokenReply> UpdateTokenAsync(TokenChange change, string who, CancellationToken cancellation = default) =>
        ChangeTokensAsync(AdminCalls.UpdateToken, new UpdateTokenArguments(change, who), cancellation);

    /// <summary>Gives an access token a new secret, like <c>lattice token rotate</c>.</summary>
    /// <param name="rotation">The token's name, the hash of the new secret, and how long the former secret stays valid.</param>
    /// <param name="who">The operator's name, for the audit log.</param>
    /// <param name="cancellation">Stops waiting. The token may still be changed.</param>
    /// <exception cref="LatticeAdminException">The name is unknown, the change is invalid, or the cluster has no majority.</exception>
    public Task<TokenReply> RotateTokenAsync(TokenRotation rotation, string who, CancellationToken cancellation = default) =>
        ChangeTokensAsync(AdminCalls.RotateToken, new RotateTokenArguments(rotation, who), cancellation);

    /// <summary>Returns the records, bytes and requests of each token. A caller whose token has no role gets only its own.</summary>
    public Task<TokenUsageReport> UsageAsync(CancellationToken cancellation = default) =>
        _calls.CallAsync(AdminCalls.Usage, NoArguments.Instance, cancellation);

    internal Task<EtcdResult> ImportEtcdAsync(EtcdImport import, CancellationToken cancellation) =>
        _calls.CallAsync(AdminCalls.ImportEtcd, import, cancellation);

    /// <summary>Revokes all access tokens of a name. Succeeds if they are revoked already.</summary>
    /// <exception cref="LatticeAdminException">The name is unknown, or the cluster has no majority.</exception>
    public Task<TokenReply> RevokeTokenAsync(string name, string who, CancellationToken cancellation = default) =>
        ChangeTokensAsync(AdminCalls.RevokeToken, new RevokeTokenArguments(name, who), cancellation);

    /// <summary>Starts a backup of a node. It ends with <see cref="CloseBackupAsync"/>, or if no part is read for a minute.</summary>
    public Task<BackupTicket> OpenBackupAsync(int node, Guid id, string who, CancellationToken cancellation = default) =>
        _calls.CallNodeAsync(node, AdminCalls.BackupOpen, new BackupOpenArguments(node, id, who) { RespectsKey = true }, cancellation);

    /// <summary>Returns the incident whose rebuild was acknowledged; empty: there is none; null: the node did not respond.</summary>
    internal Task<string?> AcknowledgeRebuildAsync(int node, string who, CancellationToken cancellation) =>
        _calls.CallOnceAsync(AdminCalls.AcknowledgeRebuild, new AcknowledgeArguments(node, who), cancellation);

    /// <summary>Ends the pause for a promotion. Returns false if a group has not answered.</summary>
    internal Task<bool> ResumeAsync(string who, CancellationToken cancellation) =>
        _calls.CallOnceAsync(AdminCalls.Resume, new ResumeArguments(who), cancellation);

    /// <summary>Lets a cluster serve that was restored without its list of erasures. Returns false if it has not waited for one.</summary>
    internal Task<bool> AllowErasedAsync(string who, CancellationToken cancellation) =>
        _calls.CallOnceAsync(AdminCalls.AllowErased, new ResumeArguments(who), cancellation);

    /// <summary>Starts a backup of some groups of a node.</summary>
    internal Task<BackupTicket> OpenGroupBackupAsync(int node, Guid id, string who, uint[] groups, CancellationToken cancellation) =>
        _calls.CallNodeAsync(
            node,
            AdminCalls.BackupOpen,
            new BackupOpenArguments(node, id, who, groups) { RespectsKey = true },
            cancellation
        );

    /// <summary>Reads a part of a backup: the next one, or the previous one again. Parts are numbered from 0.</summary>
    public Task<BackupPart> ReadBackupAsync(int node, Guid id, long number, CancellationToken cancellation = default) =>
        _calls.CallNodeAsync(node, AdminCalls.BackupRead, new BackupReadArguments(node, id, number), cancellation);

    /// <summary>Ends a backup.</summary>
    public Task CloseBackupAsync(int node, Guid id, bool isWhole, CancellationToken cancellation = default) =>
        _calls.CallNodeAsync(node, AdminCalls.BackupClose, new BackupCloseArguments(node, id, isWhole), cancellation);

    private async Task<TokenReply> ChangeTokensAsync<TArguments>(
        AdminCall<TArguments, TokenReply> call,
        TArguments arguments,
        CancellationToken cancellation
    )
    {
        TokenReply reply = await CallTokensAsync(call, arguments, cancellation).ConfigureAwait(false);
        return reply.Outcome is TokenOutcome.Done or TokenOutcome.WasRevoked
            ? reply
            : throw new LatticeAdminException(reply.Message) { Outcome = reply.Outcome };
    }

    private Task<TokenReply> CallTokensAsync<TArguments>(
        AdminCall<TArguments, TokenReply> call,
        TArguments arguments,
        CancellationToken cancellation
    ) =>
        _calls.ChangeAsync(
            gateway => gateway.CallAsync(call, arguments),
            isSuccess: reply => reply.Outcome == TokenOutcome.Done,
            cancellation
        );
}
