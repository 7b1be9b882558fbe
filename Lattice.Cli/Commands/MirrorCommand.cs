using System.CommandLine;
using System.Text.Json;
using Lattice.Cli.Mirror;
using Lattice.Client;
using Lattice.Silo.Records;

namespace Lattice.Cli.Commands;

/// <summary>JSON output of <c>lattice mirror verify</c>, documented in <c>docs/json-output.md</c>.</summary>
internal sealed record MirrorVerificationReport(long Differences, string? DifferentKey, long KeptAsBytes);

/// <summary><c>lattice mirror</c>: keeps the data of an application, or the records with a prefix, in tables of PostgreSQL.</summary>
internal sealed class MirrorCommand(Shell shell)
{
    private const string TargetVariable = "LATTICE_MIRROR_TO";

    private readonly Argument<string?> _service = new("SERVICE")
    {
        Description = "Service id of the application",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private readonly Option<string?> _prefix = new("--prefix")
    {
        Description = "Mirror the plain records with this prefix instead",
        HelpName = "PREFIX",
    };
    private readonly Option<string?> _to = new("--to")
    {
        Description = $"Connection string of the database; default: {TargetVariable}",
        HelpName = "DATABASE",
    };
    private readonly Option<string?> _schema = new("--schema")
    {
        Description = "Schema of the tables; default: the service id or the prefix",
        HelpName = "NAME",
    };
    private readonly Option<string?> _name = new("--name")
    {
        Description = "Name in the cluster's status; default: DATABASE.SCHEMA",
        HelpName = "NAME",
    };

    public static Command Create(Shell shell) =>
        new("mirror", "Keeps the data of grains, or plain records, in tables of PostgreSQL.")
        {
            new MirrorCommand(shell).Run(),
            new MirrorCommand(shell).Verify(),
        };

    private Command Run() =>
        WithOneSource(
            DataCommand.Create(
                shell,
                "run",
                "Copies the data, and then applies every change, until Ctrl-C. Of several processes, one writes.",
                [_service, _prefix, _to, _schema, _name],
                RunAsync,
                DataOptions.None
            )
        );

    private Command Verify() =>
        WithOneSource(
            DataCommand.Create(
                shell,
                "verify",
                "Compares every row with the cluster, and repairs it. Exit code 1 if a row differed.",
                [_service, _prefix, _to, _schema],
                VerifyAsync,
                DataOptions.Json
            )
        );

    private Command WithOneSource(Command command)
    {
        command.Validators.Add(result =>
        {
            if (result.GetResult(_service) is { Tokens: [{ Value.Length: > 0 }] } == result.GetResult(_prefix) is not null)
            {
                result.AddError("Give the service id of an application, or --prefix PREFIX.");
            }
        });
        return command;
    }

    private async Task<int> RunAsync(DataInvocation call, CancellationToken cancellation)
    {
        (IMirrorSource source, MirrorTarget target) = Choose(call);
        var log = new MirrorLog(shell.Error);
        log.NoteWaiting($"Mirroring the {source.Name} into {target.Name}.");
        await WarnIfEmptyAsync(call, source, log, cancellation);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task reporting = log.ReportAsync(call.Client, call.Parsed.GetValue(_name) ?? target.Name, ending.Token);
        try
        {
            await new MirrorRun(call.Client, source, target, log, cancellation).RunAsync();
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // A signal is the usual end of this command.
        }
        finally
        {
            await ending.CancelAsync();
            await reporting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return ExitCodes.Success;
    }

    private async Task<int> VerifyAsync(DataInvocation call, CancellationToken cancellation)
    {
        (IMirrorSource source, MirrorTarget target) = Choose(call);
        await WarnIfEmptyAsync(call, source, new MirrorLog(shell.Error), cancellation);
        MirrorStatus status = await new MirrorRun(call.Client, source, target, new MirrorLog(TextWriter.Null), cancellation).VerifyAsync();
        string? key = status.Difference is { } different ? ByteText.Escape(different) : null;
        var report = new MirrorVerificationReport(status.Heartbeat.Differences, key, status.Heartbeat.KeptAsBytes);
        shell.Out.WriteLine(call.Json ? JsonSerializer.Serialize(report, CliJson.Lines.MirrorVerificationReport) : TextOf(report));
        return report.Differences == 0 ? ExitCodes.Success : ExitCodes.Negative;
    }

    private static async Task WarnIfEmptyAsync(DataInvocation call, IMirrorSource source, MirrorLog log, CancellationToken cancellation)
    {
        if ((await call.Client.ScanPageAsync(ChangeBatch.RangeOf(source), limit: 1, cancellation: cancellation)).Records is [])
        {
            log.Write($"The {source.Name} has no records yet. Check its spelling with 'lattice grains list' or 'lattice scan'.");
        }
    }

    private static string TextOf(MirrorVerificationReport report)
    {
        string result =
            report.Differences == 0
                ? "Every row matches the cluster."
                : $"Rows that differed from the cluster, and were repaired: {report.Differences}. One has the key '{report.DifferentKey}'.";
        return report.KeptAsBytes == 0 ? result : $"{result}\nRows whose value jsonb cannot hold: {report.KeptAsBytes}.";
    }

    private (IMirrorSource Source, MirrorTarget Target) Choose(DataInvocation call)
    {
        string? prefix = call.Parsed.GetValue(_prefix);
        string name = prefix ?? call.Parsed.GetValue(_service)!;
        var target = MirrorTarget.Of(
            call.Parsed.GetValue(_to) ?? Environment.GetEnvironmentVariable(TargetVariable),
            call.Parsed.GetValue(_schema) ?? MirrorTarget.PlainName(name, fallback: "lattice")
        );
        return (prefix is null ? new ApplicationSource(call.Client, name) : new PrefixSource(prefix), target);
    }
}
