using Lattice.Client.Gateways;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Protocol.Calls;

namespace Lattice.Client;

/// <summary>
/// Status and administration of a cluster (<see cref="LatticeClient.Administration"/>). All members are thread-safe. They throw a
/// <see cref="LatticeException"/> if no node answers in time or the cluster rejects the token.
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

    /// <summary>Shuts a node down gracefully, as SIGTERM does. Returns false if the node is unreachable.</summary>
    public Task<bool> StopNodeAsync(int node, CancellationToken cancellation = default) =>
        _calls.CallAsync(AdminCalls.StopNode, new NodeArguments(node), cancellation);

    /// <summary>Injects a fault into a node, to practise the recovery.</summary>
    /// <param name="node">Id of the node.</param>
    /// <param name="kind"><c>memory</c>, <c>cache</c>, <c>disk</c>, <c>command</c> or <c>protocol</c>.</param>
    /// <param name="group">The group whose replica is affected.</param>
    /// <param name="who">The operator's name, for the node's log.</param>
    /// <param name="cancellation">Stops waiting. The fault may still be injected.</param>
    public Task<DrillReply> DrillAsync(int node, string kind, uint group, string who, CancellationToken cancellation = default) =>
        _calls.CallOnceAsync(AdminCalls.Drill, new DrillArguments(node, kind, group, who), cancellation);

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

    /// <summary>Starts an operation, once for each id. <see cref="OperationReport.Refusal"/> says why it did not start.</summary>
    public Task<OperationReport> StartOperationAsync(OperationRequest request, CancellationToken cancellation = default) =>
        _calls.CallAsync(AdminCalls.StartOperation, request, cancellation);

    /// <summary>Returns the progress of an operation; null if the id is unknown.</summary>
    public Task<OperationReport?> FindOperationAsync(Guid id, CancellationToken cancellation = default) =>
        _calls.CallAsync(AdminCalls.FindOperation, new OperationArguments(id), cancellation);

    /// <summary>Cancels an operation. Returns null if the id is unknown.</summary>
    public Task<OperationReport?> CancelOperationAsync(Guid id, string who, CancellationToken cancellation = default) =>
        _calls.CallAsync(AdminCalls.CancelOperation, new CancelArguments(id, who), cancellation);

    /// <summary>Returns the latest operations and their events.</summary>
    public Task<OperationHistory> OperationsAsync(CancellationToken cancellation = default) =>
        _calls.CallAsync(AdminCalls.Operations, NoArguments.Instance, cancellation);

    /// <summary>Returns the cluster's access tokens.</summary>
    public Task<TokenReply> TokensAsync(CancellationToken cancellation = default) =>
        CallTokensAsync(AdminCalls.Tokens, NoArguments.Instance, cancellation);

    /// <summary>Creates an access token. The caller generates it, and sends only its hash.</summary>
    public Task<TokenReply> CreateTokenAsync(TokenRecord token, string who, CancellationToken cancellation = default) =>
        CallTokensAsync(
            token is { IsExtended: true } ? AdminCalls.CreateExtendedToken : AdminCalls.CreateToken,
            new CreateTokenArguments(token, who),
            cancellation
        );

    /// <summary>Changes the role, grants or quotas of an access token that the cluster stores, like <c>lattice token update</c>.</summary>
    /// <param name="change">The token's name, and what changes.</param>
    /// <param name="who">The operator's name, for the audit log.</param>
    /// <param name="cancellation">Stops waiting. The token may still be changed.</param>
    /// <returns>A reply whose <see cref="TokenReply.Outcome"/> says whether the token was changed.</returns>
    public Task<TokenReply> UpdateTokenAsync(TokenChange change, string who, CancellationToken cancellation = default) =>
        CallTokensAsync(AdminCalls.UpdateToken, new UpdateTokenArguments(change, who), cancellation);

    /// <summary>Gives an access token a new secret, like <c>lattice token rotate</c>.</summary>
    /// <param name="rotation">The token's name, the hash of the new secret, and how long the former secret stays valid.</param>
    /// <param name="who">The operator's name, for the audit log.</param>
    /// <param name="cancellation">Stops waiting. The token may still be changed.</param>
    /// <returns>A reply whose <see cref="TokenReply.Outcome"/> says whether the token was changed.</returns>
    public Task<TokenReply> RotateTokenAsync(TokenRotation rotation, string who, CancellationToken cancellation = default) =>
        CallTokensAsync(AdminCalls.RotateToken, new RotateTokenArguments(rotation, who), cancellation);

    /// <summary>Returns the records, bytes and requests of each token. A caller whose token has no role gets only its own.</summary>
    public Task<TokenUsageReport> UsageAsync(CancellationToken cancellation = default) =>
        _calls.CallAsync(AdminCalls.Usage, NoArguments.Instance, cancellation);

    internal Task<EtcdResult> ImportEtcdAsync(EtcdImport import, CancellationToken cancellation) =>
        _calls.CallAsync(AdminCalls.ImportEtcd, import, cancellation);

    /// <summary>Revokes all access tokens of a name.</summary>
    public Task<TokenReply> RevokeTokenAsync(string name, string who, CancellationToken cancellation = default) =>
        CallTokensAsync(AdminCalls.RevokeToken, new RevokeTokenArguments(name, who), cancellation);

    /// <summary>Starts a backup of a node. It ends with <see cref="CloseBackupAsync"/>, or if no part is read for a minute.</summary>
    public Task<BackupTicket> OpenBackupAsync(int node, Guid id, string who, CancellationToken cancellation = default) =>
        _calls.CallNodeAsync(node, AdminCalls.BackupOpen, new BackupOpenArguments(node, id, who), cancellation);

    /// <summary>Returns the incident whose rebuild was acknowledged; empty: there is none; null: the node did not respond.</summary>
    internal Task<string?> AcknowledgeRebuildAsync(int node, string who, CancellationToken cancellation) =>
        _calls.CallOnceAsync(AdminCalls.AcknowledgeRebuild, new AcknowledgeArguments(node, who), cancellation);

    /// <summary>Starts a backup of some groups of a node.</summary>
    internal Task<BackupTicket> OpenGroupBackupAsync(int node, Guid id, string who, uint[] groups, CancellationToken cancellation) =>
        _calls.CallNodeAsync(node, AdminCalls.BackupOpen, new BackupOpenArguments(node, id, who, groups), cancellation);

    /// <summary>Reads a part of a backup: the next one, or the previous one again. Parts are numbered from 0.</summary>
    public Task<BackupPart> ReadBackupAsync(int node, Guid id, long number, CancellationToken cancellation = default) =>
        _calls.CallNodeAsync(node, AdminCalls.BackupRead, new BackupReadArguments(node, id, number), cancellation);

    /// <summary>Ends a backup.</summary>
    public Task CloseBackupAsync(int node, Guid id, bool isWhole, CancellationToken cancellation = default) =>
        _calls.CallNodeAsync(node, AdminCalls.BackupClose, new BackupCloseArguments(node, id, isWhole), cancellation);

    private Task<TokenReply> CallTokensAsync<TArguments>(
        AdminCall<TArguments, TokenReply> call,
        TArguments arguments,
        CancellationToken cancellation
    ) =>
        _calls.ChangeAsync(
            async gateway =>
            {
                try
                {
                    return await gateway.CallAsync(call, arguments).ConfigureAwait(false);
                }
                catch (ArgumentException)
                {
                    // The node has no such grain. Other nodes of that version do not have it either.
                    return new TokenReply
                    {
                        Outcome = TokenOutcome.NotSupported,
                        Message = "its nodes run an earlier version, which supports only tokens in files",
                    };
                }
            },
            isSuccess: reply => reply.Outcome == TokenOutcome.Done,
            cancellation
        );
}
