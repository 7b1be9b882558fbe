using Lattice.Grains;
using Lattice.Grains.Access;

namespace Lattice.Client;

/// <content>Members that have moved to <see cref="LatticeAdminClient"/>.</content>
public sealed partial class LatticeClient
{
    /// <inheritdoc cref="LatticeAdminClient.StatusAsync"/>
    [Obsolete("Use Administration.StatusAsync.")]
    public Task<ClusterStatus> StatusAsync(int timeoutMs = 500, CancellationToken cancellation = default) =>
        Administration.StatusAsync(timeoutMs, cancellation);

    /// <inheritdoc cref="LatticeAdminClient.TraceAsync"/>
    [Obsolete("Use Administration.TraceAsync.")]
    public Task<TraceStory> TraceAsync(
        int? node = null,
        uint? group = null,
        int last = 200,
        int timeoutMs = 500,
        CancellationToken cancellation = default
    ) => Administration.TraceAsync(node, group, last, timeoutMs, cancellation);

    /// <inheritdoc cref="LatticeAdminClient.StopNodeAsync"/>
    [Obsolete("Use Administration.StopNodeAsync.")]
    public Task<bool> StopNodeAsync(int node, CancellationToken cancellation = default) => Administration.StopNodeAsync(node, cancellation);

    /// <inheritdoc cref="LatticeAdminClient.DrillAsync"/>
    [Obsolete("Use Administration.DrillAsync.")]
    public Task<DrillReply> DrillAsync(int node, string kind, uint group, string who, CancellationToken cancellation = default) =>
        Administration.DrillAsync(node, kind, group, who, cancellation);

    /// <inheritdoc cref="LatticeAdminClient.IncidentsAsync"/>
    [Obsolete("Use Administration.IncidentsAsync.")]
    public Task<IncidentHistory> IncidentsAsync(CancellationToken cancellation = default) => Administration.IncidentsAsync(cancellation);

    /// <inheritdoc cref="LatticeAdminClient.VerifyAsync"/>
    [Obsolete("Use Administration.VerifyAsync.")]
    public Task<VerifyProgress> VerifyAsync(int node, bool begin, CancellationToken cancellation = default) =>
        Administration.VerifyAsync(node, begin, cancellation);

    /// <inheritdoc cref="LatticeAdminClient.PlanOperationAsync"/>
    [Obsolete("Use Administration.PlanOperationAsync.")]
    public Task<OperationPlan> PlanOperationAsync(OperationRequest request, CancellationToken cancellation = default) =>
        Administration.PlanOperationAsync(request, cancellation);

    /// <inheritdoc cref="LatticeAdminClient.StartOperationAsync"/>
    [Obsolete("Use Administration.StartOperationAsync.")]
    public Task<OperationReport> StartOperationAsync(OperationRequest request, CancellationToken cancellation = default) =>
        Administration.StartOperationAsync(request, cancellation);

    /// <inheritdoc cref="LatticeAdminClient.FindOperationAsync"/>
    [Obsolete("Use Administration.FindOperationAsync.")]
    public Task<OperationReport?> FindOperationAsync(Guid id, CancellationToken cancellation = default) =>
        Administration.FindOperationAsync(id, cancellation);

    /// <inheritdoc cref="LatticeAdminClient.CancelOperationAsync"/>
    [Obsolete("Use Administration.CancelOperationAsync.")]
    public Task<OperationReport?> CancelOperationAsync(Guid id, string who, CancellationToken cancellation = default) =>
        Administration.CancelOperationAsync(id, who, cancellation);

    /// <inheritdoc cref="LatticeAdminClient.OperationsAsync"/>
    [Obsolete("Use Administration.OperationsAsync.")]
    public Task<OperationHistory> OperationsAsync(CancellationToken cancellation = default) => Administration.OperationsAsync(cancellation);

    /// <inheritdoc cref="LatticeAdminClient.TokensAsync"/>
    [Obsolete("Use Administration.TokensAsync.")]
    public Task<TokenReply> TokensAsync(CancellationToken cancellation = default) => Administration.TokensAsync(cancellation);

    /// <inheritdoc cref="LatticeAdminClient.CreateTokenAsync"/>
    [Obsolete("Use Administration.CreateTokenAsync.")]
    public Task<TokenReply> CreateTokenAsync(TokenRecord token, string who, CancellationToken cancellation = default) =>
        Administration.CreateTokenAsync(token, who, cancellation);

    /// <inheritdoc cref="LatticeAdminClient.RevokeTokenAsync"/>
    [Obsolete("Use Administration.RevokeTokenAsync.")]
    public Task<TokenReply> RevokeTokenAsync(string name, string who, CancellationToken cancellation = default) =>
        Administration.RevokeTokenAsync(name, who, cancellation);

    /// <inheritdoc cref="LatticeAdminClient.OpenBackupAsync"/>
    [Obsolete("Use Administration.OpenBackupAsync.")]
    public Task<BackupTicket> OpenBackupAsync(int node, Guid id, string who, CancellationToken cancellation = default) =>
        Administration.OpenBackupAsync(node, id, who, cancellation);

    /// <inheritdoc cref="LatticeAdminClient.ReadBackupAsync"/>
    [Obsolete("Use Administration.ReadBackupAsync.")]
    public Task<BackupPart> ReadBackupAsync(int node, Guid id, long number, CancellationToken cancellation = default) =>
        Administration.ReadBackupAsync(node, id, number, cancellation);

    /// <inheritdoc cref="LatticeAdminClient.CloseBackupAsync"/>
    [Obsolete("Use Administration.CloseBackupAsync.")]
    public Task CloseBackupAsync(int node, Guid id, bool isWhole, CancellationToken cancellation = default) =>
        Administration.CloseBackupAsync(node, id, isWhole, cancellation);
}
