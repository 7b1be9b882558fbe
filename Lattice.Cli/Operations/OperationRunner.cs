using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Lattice.Cli.Cluster;
using Lattice.Client;
using Lattice.Grains;
using Lattice.Protocol.Threading;
using Lattice.Silo.Status;

namespace Lattice.Cli.Operations;

/// <summary>
/// Runs an operation: requests its plan, asks for confirmation if necessary, starts it, shows its progress and reports the
/// result.
/// </summary>
internal sealed class OperationRunner
{
    // Planning waits a moment for groups that are electing a leader.
    private static readonly TimeSpan Attempt = TimeSpan.FromSeconds(10);

    // The grain for operations may first have to be activated on another node. This takes until Orleans declares the lost node
    // dead.
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(60);

    private readonly Shell _shell;
    private readonly ClusterLocation _location;
    private readonly TimeSpan _timeout;
    private readonly bool _json;

    public OperationRunner(Shell shell, OperationOptions options, ParseResult parsed)
    {
        _shell = shell;
        _location = ClusterLocator.Of(shell).Locate(parsed.GetValue(options.Config));
        _timeout = TimeSpan.FromSeconds(parsed.GetValue(options.Timeout));
        _json = parsed.GetValue(options.Json);
    }

    /// <summary>Runs an operation and waits for its end.</summary>
    /// <param name="command">The operation.</param>
    /// <param name="cancellation">Stops waiting. The operation continues.</param>
    public async Task<int> RunAsync(OperationCommand command, CancellationToken cancellation)
    {
        (OperationRequest request, Func<OperationReport, string> describe, bool isAgreed) = command;
        await using ClusterConnection connection = await ClusterConnection.OpenAsync(_location, _timeout, cancellation, Attempt);
        OperationPlan plan = await PlanAsync(connection, request, cancellation);
        if (plan.Confirmation.Length > 0)
        {
            OperationConfirmation.Require(_shell, plan, isAgreed);
            request = request with { IsConfirmed = true };
        }

        OperationReport report = await RetryAsync(
            () => connection.Administration.StartOperationAsync(request, cancellation),
            "It may have started: check 'lattice admin operations'."
        );
        if (report.Facts.TryGetValue("corrected", out string? corrected))
        {
            _shell.Error.WriteLine($"lattice: Replaces '{corrected}', which was running. This command continues from its state.");
        }

        report = await WatchAsync(connection.Administration, report, cancellation);
        return await PrintAsync(report, describe);
    }

    /// <summary>Returns the plan of an operation without starting it.</summary>
    public async Task<OperationPlan> PlanAsync(OperationRequest request, CancellationToken cancellation)
    {
        await using ClusterConnection connection = await ClusterConnection.OpenAsync(_location, _timeout, cancellation, Attempt);
        return await PlanAsync(connection, request, cancellation);
    }

    private static async Task<OperationPlan> PlanAsync(
        ClusterConnection connection,
        OperationRequest request,
        CancellationToken cancellation
    )
    {
        OperationPlan plan = await RetryAsync(
            () => connection.Administration.PlanOperationAsync(request, cancellation),
            "Nothing was done."
        );
        return plan.Refusal is { } refusal ? throw new CommandFailedException(ExitCodes.Negative, refusal) : plan;
    }

    /// <summary>The first characters of an operation's id, for the operator.</summary>
    public static string ShortId(OperationReport report) => report.Request.Id.ToString("D")[..8];

    /// <summary>Cancels an operation and waits until its steps are reverted.</summary>
    /// <param name="id">Id of the operation, or its first characters.</param>
    /// <param name="cancellation">Stops waiting. The cancellation continues.</param>
    public async Task<int> CancelAsync(string id, CancellationToken cancellation)
    {
        await using ClusterConnection connection = await ClusterConnection.OpenAsync(_location, _timeout, cancellation, Attempt);
        OperationHistory history = await RetryAsync(
            () => connection.Administration.OperationsAsync(cancellation),
            "Nothing was cancelled."
        );
        OperationReport found = Find(history, id);
        OperationReport? report = await RetryAsync(
            () => connection.Administration.CancelOperationAsync(found.Request.Id, Shell.Operator, cancellation),
            "It may be cancelled: repeat the command to find out."
        );
        report = await WatchAsync(connection.Administration, report!, cancellation);
        _shell.Out.WriteLine(
            _json
                ? JsonSerializer.Serialize(OperationOutput.Of(report), CliJson.Lines.OperationOutput)
                : $"'{report.Request.Title}': {report.Failure}"
        );
        return report.Steps.Any(s => s.State == OperationState.Failed) ? ExitCodes.Negative : ExitCodes.Success;
    }

    private static OperationReport Find(OperationHistory history, string id)
    {
        OperationReport[] found =
        [
            .. history.Operations.Where(o =>
                id.Length > 0 && o.Request.Id.ToString("D").StartsWith(id, StringComparison.OrdinalIgnoreCase)
            ),
        ];
        if (found.Length == 0 && history.JournalFailure is { } failure)
        {
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                $"There is no running operation '{id}', and the history of operations is unavailable: {failure} Repeat the command. "
                    + "Nothing was cancelled."
            );
        }

        return found.Length == 1
            ? found[0]
            : throw new CommandFailedException(
                ExitCodes.Negative,
                found.Length == 0
                    ? $"There is no operation '{id}'. 'lattice admin operations' shows the ids. Nothing was cancelled."
                    : $"The ids of {found.Length} operations begin with '{id}'. "
                        + "Give more characters, as shown by 'lattice admin operations "
                        + "--json'. Nothing was cancelled."
            );
    }

    private async Task<OperationReport> WatchAsync(LatticeAdminClient client, OperationReport report, CancellationToken cancellation)
    {
        var poll = new RetryTimer(TimeProvider.System, Timeout.InfiniteTimeSpan, cancellation);
        try
        {
            return await OperationProgress.ShowAsync(_shell, report, async () =>
            {
                await poll.NextAsync();
                OperationReport? found = await RetryAsync(
                    () => client.FindOperationAsync(report.Request.Id, cancellation),
                    "The operation has started, and continues when the nodes are back. 'lattice admin operations' shows its progress."
                );
                return found ?? throw Lost(report.Request);
            });
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            _shell.Error.WriteLine(
                $"lattice: '{report.Request.Title}' continues in the cluster. 'lattice admin operations' shows its "
                    + $"progress, 'lattice admin cancel {ShortId(report)}' cancels it."
            );
            throw;
        }
        catch (LatticeAccessException e)
        {
            throw new CommandFailedException(
                ExitCodes.NotPermitted,
                $"'{report.Request.Title}' has started and continues, but the cluster no longer accepts this command's token or "
                    + "certificate. With a valid one, 'lattice admin operations' shows the result.",
                e
            );
        }
    }

    private static CommandFailedException Lost(OperationRequest request) =>
        new(
            ExitCodes.Unavailable,
            $"The node that ran '{request.Title}' was lost, and the operation is not in the history. Its result is unknown. "
                + "Check 'lattice status' and 'lattice admin operations', and repeat the command: completed steps are skipped."
        );

    /// <summary>Retries until there is an answer. All requests here are idempotent.</summary>
    private static async Task<T> RetryAsync<T>(Func<Task<T>> ask, string meaning)
    {
        long began = Stopwatch.GetTimestamp();
        for (; ; )
        {
            try
            {
                return await ask();
            }
            catch (LatticeUnavailableException e)
            {
                if (Stopwatch.GetElapsedTime(began) > RetryTimeout)
                {
                    throw new CommandFailedException(ExitCodes.Unavailable, $"{e.Message} {meaning}", e);
                }
            }
        }
    }

    private async Task<int> PrintAsync(OperationReport report, Func<OperationReport, string> describe)
    {
        if (_json)
        {
            await _shell.Out.WriteLineAsync(JsonSerializer.Serialize(OperationOutput.Of(report), CliJson.Lines.OperationOutput));
        }
        else if (report.State == OperationState.Done)
        {
            await _shell.Out.WriteLineAsync(describe(report));
        }

        if (report.State != OperationState.Done)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"'{report.Request.Title}' failed. {report.Failure}");
        }

        if (!report.IsJournaled)
        {
            await _shell.Error.WriteLineAsync(
                "lattice: The operation succeeded, but is not in the history of operations: the grain state storage was unavailable."
            );
        }

        return ExitCodes.Success;
    }
}
