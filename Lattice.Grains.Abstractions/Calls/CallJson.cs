using System.Text.Json.Serialization;
using Lattice.Grains.Access;

namespace Lattice.Grains.Calls;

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
[JsonSerializable(typeof(VerifyArguments))]
[JsonSerializable(typeof(BackupOpenArguments))]
[JsonSerializable(typeof(BackupReadArguments))]
[JsonSerializable(typeof(BackupCloseArguments))]
[JsonSerializable(typeof(OperationArguments))]
[JsonSerializable(typeof(CancelArguments))]
[JsonSerializable(typeof(CreateTokenArguments))]
[JsonSerializable(typeof(RevokeTokenArguments))]
[JsonSerializable(typeof(OperationRequest))]
[JsonSerializable(typeof(bool))]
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
[JsonSerializable(typeof(EtcdRead))]
[JsonSerializable(typeof(EtcdWrite))]
[JsonSerializable(typeof(EtcdCompaction))]
[JsonSerializable(typeof(EtcdResult))]
internal sealed partial class CallJson : JsonSerializerContext;
