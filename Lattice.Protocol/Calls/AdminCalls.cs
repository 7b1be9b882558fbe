using System.Text.Json.Serialization;
using Lattice.Grains;
using Lattice.Grains.Access;

namespace Lattice.Protocol.Calls;

/// <summary>A call that clients make over their connection to any node (<c>docs/internals/wire-format.md</c>).</summary>
/// <param name="Name">Name on the wire. Like the names of the arguments, it never changes.</param>
/// <param name="Role">Role that the caller needs; <see cref="LatticeRole.None"/>: a grant is enough.</param>
internal sealed record AdminCall<TArguments, TResult>(string Name, LatticeRole Role = LatticeRole.Admin);

/// <summary>The calls for status and administration. Nodes of an earlier version reject those that they do not know.</summary>
internal static class AdminCalls
{
    public static readonly AdminCall<StatusArguments, ClusterStatus> Status = new("INodeGrain.Status", LatticeRole.Read);
    public static readonly AdminCall<TraceArguments, TraceStory> Trace = new("INodeGrain.Trace", LatticeRole.Read);
    public static readonly AdminCall<NodeArguments, bool> StopNode = new("INodeGrain.Stop");
    public static readonly AdminCall<DrillArguments, DrillReply> Drill = new("INodeGrain.Drill");
    public static readonly AdminCall<NoArguments, IncidentHistory> Incidents = new("INodeGrain.Incidents", LatticeRole.Read);
    public static readonly AdminCall<AcknowledgeArguments, string?> AcknowledgeRebuild = new("INodeGrain.AcknowledgeRebuild");
    public static readonly AdminCall<ResumeArguments, bool> Resume = new("INodeGrain.Resume");
    public static readonly AdminCall<VerifyArguments, VerifyProgress> Verify = new("INodeGrain.Verify");
    public static readonly AdminCall<BackupOpenArguments, BackupTicket> BackupOpen = new("INodeGrain.BackupOpen");
    public static readonly AdminCall<BackupReadArguments, BackupPart> BackupRead = new("INodeGrain.BackupRead");
    public static readonly AdminCall<BackupCloseArguments, bool> BackupClose = new("INodeGrain.BackupClose");
    public static readonly AdminCall<OperationRequest, OperationPlan> PlanOperation = new("IAdminGrain.Plan");
    public static readonly AdminCall<OperationRequest, OperationReport> StartOperation = new("IAdminGrain.Start");
    public static readonly AdminCall<OperationArguments, OperationReport?> FindOperation = new("IAdminGrain.Find");
    public static readonly AdminCall<CancelArguments, OperationReport?> CancelOperation = new("IAdminGrain.Cancel");
    public static readonly AdminCall<NoArguments, OperationHistory> Operations = new("IAdminGrain.List");
    public static readonly AdminCall<NoArguments, TokenReply> Tokens = new("ITokenGrain.List");
    public static readonly AdminCall<CreateTokenArguments, TokenReply> CreateToken = new("ITokenGrain.Create");

    // Clients of version 0.6.0 use this name for a token with grants or quotas.
    public static readonly AdminCall<CreateTokenArguments, TokenReply> CreateExtendedToken = new("ITokenGrain.CreateExtended");
    public static readonly AdminCall<UpdateTokenArguments, TokenReply> UpdateToken = new("ITokenGrain.Update");
    public static readonly AdminCall<RotateTokenArguments, TokenReply> RotateToken = new("ITokenGrain.Rotate");
    public static readonly AdminCall<NoArguments, TokenUsageReport> Usage = new("ITokenGrain.Usage", LatticeRole.None);
    public static readonly AdminCall<RevokeTokenArguments, TokenReply> RevokeToken = new("ITokenGrain.Revoke");
    public static readonly AdminCall<EtcdRead, EtcdResult> ReadEtcd = new("IEtcdGrain.Read", LatticeRole.Read);
    public static readonly AdminCall<EtcdWrite, EtcdResult> WriteEtcd = new("IEtcdGrain.Write", LatticeRole.Write);
    public static readonly AdminCall<EtcdCompaction, EtcdResult> CompactEtcd = new("IEtcdGrain.Compact", LatticeRole.Write);
    public static readonly AdminCall<EtcdImport, EtcdResult> ImportEtcd = new("IEtcdGrain.Import");
    public static readonly AdminCall<EraseArguments, EraseReply> Erase = new("INodeGrain.Erase", LatticeRole.Write);
    public static readonly AdminCall<ResumeArguments, bool> AllowErased = new("INodeGrain.AllowErased");
}

internal sealed record NoArguments
{
    public static NoArguments Instance { get; } = new();
}

internal sealed record StatusArguments(int TimeoutMs);

internal sealed record TraceArguments(int Node, uint? Group, int Last, int TimeoutMs);

internal sealed record NodeArguments(int Node);

internal sealed record DrillArguments(int Node, string Kind, uint Group, string Who);

internal sealed record ResumeArguments(string Who);

internal sealed record AcknowledgeArguments(int Node, string Who);

internal sealed record VerifyArguments(int Node, bool Begin);

internal sealed record BackupOpenArguments(int Node, Guid Id, string Who, uint[]? Groups = null)
{
    /// <summary>False from version 0.6.0, which writes a plain file also if the cluster has a key.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RespectsKey { get; init; }
}

internal sealed record BackupReadArguments(int Node, Guid Id, long Number);

internal sealed record BackupCloseArguments(int Node, Guid Id, bool IsWhole);

internal sealed record OperationArguments(Guid Id);

internal sealed record CancelArguments(Guid Id, string Who);

internal sealed record CreateTokenArguments(TokenRecord Token, string Who);

internal sealed record UpdateTokenArguments(TokenChange Change, string Who);

internal sealed record RotateTokenArguments(TokenRotation Rotation, string Who);

internal sealed record RevokeTokenArguments(string Name, string Who);

/// <param name="Service">Service id of an Orleans application.</param>
/// <param name="Hashes">Name its erased grains and streams.</param>
internal sealed record EraseArguments(string Service, string[] Hashes);

internal sealed record EraseReply(ulong AtMs, string? Refusal, bool LacksArchive = false);

/// <summary>JSON of the arguments and results of calls, without reflection.</summary>
[JsonSourceGenerationOptions(
    IgnoreReadOnlyProperties = true,
    NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(NoArguments))]
[JsonSerializable(typeof(StatusArguments))]
[JsonSerializable(typeof(TraceArguments))]
[JsonSerializable(typeof(NodeArguments))]
[JsonSerializable(typeof(DrillArguments))]
[JsonSerializable(typeof(ResumeArguments))]
[JsonSerializable(typeof(AcknowledgeArguments))]
[JsonSerializable(typeof(VerifyArguments))]
[JsonSerializable(typeof(BackupOpenArguments))]
[JsonSerializable(typeof(BackupReadArguments))]
[JsonSerializable(typeof(BackupCloseArguments))]
[JsonSerializable(typeof(OperationArguments))]
[JsonSerializable(typeof(CancelArguments))]
[JsonSerializable(typeof(CreateTokenArguments))]
[JsonSerializable(typeof(UpdateTokenArguments))]
[JsonSerializable(typeof(RotateTokenArguments))]
[JsonSerializable(typeof(RevokeTokenArguments))]
[JsonSerializable(typeof(OperationRequest))]
[JsonSerializable(typeof(bool))]
[JsonSerializable(typeof(string))]
[JsonSerializable(typeof(ClusterStatus))]
[JsonSerializable(typeof(TraceStory))]
[JsonSerializable(typeof(DrillReply))]
[JsonSerializable(typeof(IncidentHistory))]
[JsonSerializable(typeof(VerifyProgress))]
[JsonSerializable(typeof(BackupTicket))]
[JsonSerializable(typeof(OperationPlan))]
[JsonSerializable(typeof(OperationReport))]
[JsonSerializable(typeof(OperationHistory))]
[JsonSerializable(typeof(TokenReply))]
[JsonSerializable(typeof(TokenUsageReport))]
[JsonSerializable(typeof(EtcdRead))]
[JsonSerializable(typeof(EtcdWrite))]
[JsonSerializable(typeof(EtcdCompaction))]
[JsonSerializable(typeof(EtcdImport))]
[JsonSerializable(typeof(EtcdResult))]
[JsonSerializable(typeof(EraseArguments))]
[JsonSerializable(typeof(EraseReply))]
internal sealed partial class CallJson : JsonSerializerContext;
