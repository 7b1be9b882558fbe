using System.CommandLine;
using System.Globalization;
using Lattice.Silo.Records;
using Operation = Lattice.Grains.Requests.Operation;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice put KEY VALUE</c>: sets a value.</summary>
internal static class PutCommand
{
    // 1,000 years, the maximum of the cluster.
    private const int MaxDays = 365_000;

    public static Command Create(Shell shell)
    {
        var key = new Argument<string>("KEY") { Description = "The key" };
        var value = new Argument<string>("VALUE") { Description = "The value; - reads standard input" };
        Option<TimeSpan?> ttl = TimeToLive();
        var lease = new Option<ulong?>("--lease")
        {
            Description = "Lease with which the record is deleted",
            HelpName = "LEASE",
            CustomParser = result => LeaseCommand.ParseId(result),
        };
        lease.Validators.Add(result =>
        {
            if (result.GetResult(ttl) is not null)
            {
                result.AddError("Use either --ttl or --lease.");
            }
        });
        return DataCommand.Create(
            shell,
            "put",
            "Sets the value of a key. Prints the new revision when a majority has stored it.",
            [key, value, ttl, lease],
            async (call, cancellation) =>
            {
                byte[] target = call.Key(call.Parsed.GetRequiredValue(key));
                byte[] bytes = await call.ValueAsync(call.Parsed.GetRequiredValue(value), cancellation);
                Operation put = call.Parsed.GetValue(lease) is { } id
                    ? Operation.PutWithLease(target, bytes, id)
                    : Operation.Put(target, bytes, call.Parsed.GetValue(ttl));
                ulong revision = (await call.Client.ExecuteAsync(new([], [put]), cancellation)).Revision;
                if (call.Json)
                {
                    await call.PrintAsync(RecordReport.Of(target) with { Revision = revision });
                }
                else
                {
                    call.Shell.Out.WriteLine(string.Create(CultureInfo.InvariantCulture, $"revision {revision}"));
                }

                return ExitCodes.Success;
            }
        );
    }

    private static Option<TimeSpan?> TimeToLive() =>
        new("--ttl")
        {
            Description = "Time until the record expires: 90s, 15m, 1h, 7d, or a number of seconds",
            HelpName = "TIME",
            CustomParser = result =>
            {
                string text = result.Tokens[0].Value;
                if (DurationText.Parse(text, bareUnit: 's') is { TotalMilliseconds: >= 1, TotalDays: <= MaxDays } time)
                {
                    return time;
                }

                result.AddError(
                    $"'--ttl {text}' is invalid. Use a number of seconds, or a number with a unit: {DurationText.Units}. "
                        + $"At least 0.001s, at most {MaxDays}d. Omit --ttl for a record that never expires."
                );
                return null;
            },
        };
}
