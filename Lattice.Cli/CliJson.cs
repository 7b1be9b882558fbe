using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Cli.Applications;
using Lattice.Cli.Archives;
using Lattice.Cli.Backup;
using Lattice.Cli.Benchmark;
using Lattice.Cli.Commands;
using Lattice.Cli.Commands.Admin;
using Lattice.Cli.Export;
using Lattice.Cli.Import;
using Lattice.Cli.Operations;
using Lattice.Client.Core.Applications;
using Lattice.Silo.Records;
using Lattice.Silo.Status;

namespace Lattice.Cli;

/// <summary>JSON serializers generated at build time, for a start-up without reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(StatusReport))]
[JsonSerializable(typeof(StandbyReport))]
[JsonSerializable(typeof(RecordReport))]
[JsonSerializable(typeof(ExportReport))]
[JsonSerializable(typeof(ChangeReport))]
[JsonSerializable(typeof(LeaseReport))]
[JsonSerializable(typeof(GrainReport))]
[JsonSerializable(typeof(IndexCheckReport))]
[JsonSerializable(typeof(ApplicationReport))]
[JsonSerializable(typeof(DeadLettersReport))]
[JsonSerializable(typeof(ErasureReport))]
[JsonSerializable(typeof(MirrorVerificationReport))]
[JsonSerializable(typeof(BenchmarkReport))]
[JsonSerializable(typeof(TraceReport))]
[JsonSerializable(typeof(VerifyReport))]
[JsonSerializable(typeof(OperationOutput))]
[JsonSerializable(typeof(OperationsOutput))]
[JsonSerializable(typeof(RebalancePlanOutput))]
[JsonSerializable(typeof(AuditOutput))]
[JsonSerializable(typeof(IncidentsReport))]
[JsonSerializable(typeof(BackupReport))]
[JsonSerializable(typeof(RestoreReport))]
[JsonSerializable(typeof(TimelineReport))]
[JsonSerializable(typeof(ReplayReport))]
[JsonSerializable(typeof(HistoryReport))]
[JsonSerializable(typeof(TokensOutput))]
[JsonSerializable(typeof(Grains.TokenUsageReport))]
[JsonSerializable(typeof(Commands.EtcdImportOutput))]
[JsonSerializable(typeof(ImportReport))]
[JsonSerializable(typeof(PrefixReport))]
[JsonSerializable(typeof(TransactionReport))]
internal sealed partial class CliJson : JsonSerializerContext
{
    /// <summary>For standard output: one document per line.</summary>
    public static CliJson Lines { get; } = new(ForOutput(indented: false));

    /// <summary>For standard output: indented documents.</summary>
    public static CliJson Indented { get; } = new(ForOutput(indented: true));

    // Characters are escaped only where JSON requires it: the output is not embedded in HTML.
    private static JsonSerializerOptions ForOutput(bool indented) =>
        new()
        {
            PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
            DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            WriteIndented = indented,
            AllowDuplicateProperties = false,
        };
}
