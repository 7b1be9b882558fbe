using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Cli.Cluster;
using Lattice.Cli.Operations;
using Lattice.Cli.Output;
using Lattice.Grains;
using Spectre.Console;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice usage</c>: shows the records, bytes and requests of each token.</summary>
internal static class UsageCommand
{
    public static Command Create(Shell shell)
    {
        var options = new OperationOptions();
        Command command = options.On(new Command("usage", "Shows the records, bytes and requests of each token, and its quotas."));
        command.SetAction(
            async (parsed, cancellation) =>
            {
                ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue(options.Config));
                var timeout = TimeSpan.FromSeconds(parsed.GetValue(options.Timeout));
                await using ClusterConnection connection = await ClusterConnection.OpenAsync(location, timeout, cancellation, timeout / 2);
                TokenUsageReport report = await connection.Administration.UsageAsync(cancellation);
                if (parsed.GetValue(options.Json))
                {
                    shell.Out.WriteLine(JsonSerializer.Serialize(report, CliJson.Indented.TokenUsageReport));
                }
                else if (report.Applications.Count > 0)
                {
                    TableConsole.Create(shell).Write(TableOf(report));
                }
                else
                {
                    shell.Error.WriteLine("Usage is counted for each token, and this cluster uses none ([security] tokens_file).");
                }

                if (!report.IsComplete)
                {
                    shell.Error.WriteLine("lattice: A node did not answer or is still counting, so the figures may be too low.");
                }

                return ExitCodes.Success;
            }
        );
        return command;
    }

    private static Table TableOf(TokenUsageReport report)
    {
        Table table = new Table().NoBorder().AddColumn("TOKEN");
        foreach (string title in (string[])["RECORDS", "SIZE", "QUOTA", "REQUESTS/S", "QUOTA", "REQUESTS", "REJECTED", "ETCD"])
        {
            table.AddColumn(title, column => column.RightAligned().PadLeft(1));
        }

        foreach (ApplicationUsage usage in report.Applications)
        {
            table.AddRow(
                Markup.Escape(usage.Name),
                Number(usage.Records),
                Size(usage.Bytes),
                Size(usage.QuotaBytes),
                Number(usage.RequestsPerSecond),
                Number(usage.QuotaRequests),
                Number(usage.Requests),
                Number(usage.Rejected),
                Size(usage.EtcdBytes)
            );
        }

        return table;
    }

    private static string Number(double? value) => value?.ToString("N0", CultureInfo.InvariantCulture) ?? "-";

    private static string Size(long? bytes) => bytes is { } known ? HumanText.Bytes(known) : "-";
}
