using Lattice.Grains.Access;

namespace Lattice.Grains.Calls;

/// <summary>
/// The grain methods that clients call over request connections. Nodes accept no others. A later method needs a flag of its own in
/// <see cref="Streams.NodeFeatures"/>, so that clients do not send it to nodes of this version.
/// </summary>
internal static class GrainCalls
{
    public static GrainCall<StatusArguments, ClusterStatus> Status { get; } =
        Node<StatusArguments, ClusterStatus>(nameof(INodeGrain.Status), (node, a) => node.Status(a.TimeoutMs));

    public static GrainCall<TraceArguments, TraceStory> Trace { get; } =
        Node<TraceArguments, TraceStory>(nameof(INodeGrain.Trace), (node, a) => node.Trace(a.Node, a.Group, a.Last, a.TimeoutMs));

    public static GrainCall<NodeArguments, bool> StopNode { get; } =
        Node<NodeArguments, bool>(nameof(INodeGrain.Stop), (node, a) => node.Stop(a.Node));

    public static GrainCall<DrillArguments, DrillReply> Drill { get; } =
        Node<DrillArguments, DrillReply>(nameof(INodeGrain.Drill), (node, a) => node.Drill(a.Node, a.Kind, a.Group, a.Who));

    public static GrainCall<NoArguments, IncidentHistory> Incidents { get; } =
        Node<NoArguments, IncidentHistory>(nameof(INodeGrain.Incidents), (node, _) => node.Incidents());

    public static GrainCall<VerifyArguments, VerifyProgress> Verify { get; } =
        Node<VerifyArguments, VerifyProgress>(nameof(INodeGrain.Verify), (node, a) => node.Verify(a.Node, a.Begin));

    public static GrainCall<BackupOpenArguments, BackupTicket> BackupOpen { get; } =
        Node<BackupOpenArguments, BackupTicket>(nameof(INodeGrain.BackupOpen), (node, a) =>
            a.Groups is null ? node.BackupOpen(a.Node, a.Id, a.Who) : node.BackupOpenGroups(a.Node, a.Id, a.Who, a.Groups)
        );

    public static GrainCall<BackupReadArguments, BackupPart> BackupRead { get; } =
        Node<BackupReadArguments, BackupPart>(nameof(INodeGrain.BackupRead), (node, a) => node.BackupRead(a.Node, a.Id, a.Number));

    public static GrainCall<BackupCloseArguments, bool> BackupClose { get; } =
        Node<BackupCloseArguments, bool>(nameof(INodeGrain.BackupClose), async (node, a) =>
        {
            await node.BackupClose(a.Node, a.Id, a.IsWhole).ConfigureAwait(false);
            return true;
        });

    public static GrainCall<OperationRequest, OperationPlan> PlanOperation { get; } =
        Admin<OperationRequest, OperationPlan>(nameof(IAdminGrain.Plan), (admin, request) => admin.Plan(request));

    public static GrainCall<OperationRequest, OperationReport> StartOperation { get; } =
        Admin<OperationRequest, OperationReport>(nameof(IAdminGrain.Start), (admin, request) => admin.Start(request));

    public static GrainCall<OperationArguments, OperationReport?> FindOperation { get; } =
        Admin<OperationArguments, OperationReport?>(nameof(IAdminGrain.Find), (admin, a) => admin.Find(a.Id));

    public static GrainCall<CancelArguments, OperationReport?> CancelOperation { get; } =
        Admin<CancelArguments, OperationReport?>(nameof(IAdminGrain.Cancel), (admin, a) => admin.Cancel(a.Id, a.Who));

    public static GrainCall<NoArguments, OperationHistory> Operations { get; } =
        Admin<NoArguments, OperationHistory>(nameof(IAdminGrain.List), (admin, _) => admin.List());

    public static GrainCall<NoArguments, TokenReply> Tokens { get; } =
        Token<NoArguments>(nameof(ITokenGrain.List), (tokens, _) => tokens.List());

    public static GrainCall<CreateTokenArguments, TokenReply> CreateToken { get; } =
        Token<CreateTokenArguments>(nameof(ITokenGrain.Create), (tokens, a) => tokens.Create(a.Token, a.Who));

    public static GrainCall<RevokeTokenArguments, TokenReply> RevokeToken { get; } =
        Token<RevokeTokenArguments>(nameof(ITokenGrain.Revoke), (tokens, a) => tokens.Revoke(a.Name, a.Who));

    public static GrainCall<EtcdRead, EtcdResult> ReadEtcd { get; } =
        new(typeof(IEtcdGrain), nameof(IEtcdGrain.Read), (grains, a) => grains.GetGrain<IEtcdGrain>(0).Read(a));

    public static GrainCall<EtcdWrite, EtcdResult> WriteEtcd { get; } =
        new(typeof(IEtcdGrain), nameof(IEtcdGrain.Write), (grains, a) => grains.GetGrain<IEtcdGrain>(0).Write(a));

    public static GrainCall<EtcdCompaction, EtcdResult> CompactEtcd { get; } =
        new(typeof(IEtcdGrain), nameof(IEtcdGrain.Compact), (grains, a) => grains.GetGrain<IEtcdGrain>(0).Compact(a.Revision));

    /// <summary>All calls.</summary>
    public static IReadOnlyList<GrainCall> All =>
        [
            Status,
            Trace,
            StopNode,
            Drill,
            Incidents,
            Verify,
            BackupOpen,
            BackupRead,
            BackupClose,
            PlanOperation,
            StartOperation,
            FindOperation,
            CancelOperation,
            Operations,
            Tokens,
            CreateToken,
            RevokeToken,
            ReadEtcd,
            WriteEtcd,
            CompactEtcd,
        ];

    private static GrainCall<TArguments, TResult> Node<TArguments, TResult>(
        string method,
        Func<INodeGrain, TArguments, ValueTask<TResult>> invoke
    ) => new(typeof(INodeGrain), method, (grains, arguments) => invoke(grains.GetGrain<INodeGrain>(0), arguments));

    private static GrainCall<TArguments, TResult> Admin<TArguments, TResult>(
        string method,
        Func<IAdminGrain, TArguments, ValueTask<TResult>> invoke
    ) => new(typeof(IAdminGrain), method, (grains, arguments) => invoke(grains.GetGrain<IAdminGrain>(0), arguments));

    private static GrainCall<TArguments, TokenReply> Token<TArguments>(
        string method,
        Func<ITokenGrain, TArguments, ValueTask<TokenReply>> invoke
    ) => new(typeof(ITokenGrain), method, (grains, arguments) => invoke(grains.GetGrain<ITokenGrain>(0), arguments));
}
