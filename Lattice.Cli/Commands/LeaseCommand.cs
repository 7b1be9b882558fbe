using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json;
using Lattice.Cli.Output;
using Lattice.Client;
using Lattice.Client.Core.Coordination;
using Lattice.Silo.Records;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice lease</c>: grants, shows, renews and revokes leases.</summary>
internal static class LeaseCommand
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    public static Command Create(Shell shell) =>
        new("lease", "Grants, renews and revokes leases. The records of a lease are deleted when it ends.")
        {
            Grant(shell),
            ForLease(shell, "show", "Prints the time to live of a lease, and its expiry.", ShowAsync),
            ForLease(shell, "renew", "Restarts the time to live of a lease.", RenewAsync),
            ForLease(shell, "keep-alive", "Renews a lease until Ctrl-C.", KeepAliveAsync),
            ForLease(shell, "revoke", "Ends a lease, and deletes its records.", RevokeAsync),
        };

    public static ulong ParseId(ArgumentResult result)
    {
        try
        {
            return LeaseText.Parse(result.Tokens[0].Value);
        }
        catch (FormatException e)
        {
            result.AddError(e.Message);
            return 0;
        }
    }

    private static Command Grant(Shell shell)
    {
        var ttl = new Argument<TimeSpan>("TIME")
        {
            Description = "Time to live: 90s, 15m, 1h, 7d, or a number of seconds",
            CustomParser = result => DurationArgument.Parse(result, leastSeconds: 1, mostDays: 365),
        };
        return DataCommand.Create(
            shell,
            "grant",
            "Creates a lease, and prints its id for 'put --lease'.",
            [ttl],
            async (call, cancellation) =>
            {
                TimeSpan time = call.Parsed.GetRequiredValue(ttl);
                ulong id = await call.Client.GrantLeaseAsync(time, cancellation);
                await PrintAsync(call, new LeaseReport($"{id:x16}", time.TotalSeconds), $"{id:x16}");
                return ExitCodes.Success;
            },
            DataOptions.Json
        );
    }

    private static Command ForLease(
        Shell shell,
        string name,
        string description,
        Func<DataInvocation, LeaseInfo, CancellationToken, Task> run
    )
    {
        var lease = new Argument<ulong>("LEASE") { Description = "Id of the lease", CustomParser = ParseId };
        return DataCommand.Create(
            shell,
            name,
            $"{description} Exit code 1 if it has ended.",
            [lease],
            async (call, cancellation) =>
            {
                ulong id = call.Parsed.GetRequiredValue(lease);
                LeaseInfo found = await call.Client.GetLeaseAsync(id, cancellation) ?? throw Ended(id);
                await run(call, found, cancellation);
                return ExitCodes.Success;
            },
            DataOptions.Json
        );
    }

    private static Task ShowAsync(DataInvocation call, LeaseInfo lease, CancellationToken cancellation) =>
        PrintAsync(
            call,
            new LeaseReport($"{lease.Id:x16}", lease.TimeToLive.TotalSeconds, lease.ExpiresAt),
            $"time to live {lease.TimeToLive.TotalSeconds} s, expires {lease.ExpiresAt:u}"
        );

    private static async Task RenewAsync(DataInvocation call, LeaseInfo lease, CancellationToken cancellation)
    {
        if (!await call.Client.RenewLeaseAsync(lease.Id, lease.TimeToLive, cancellation))
        {
            throw Ended(lease.Id);
        }

        double seconds = lease.TimeToLive.TotalSeconds;
        await PrintAsync(call, new LeaseReport($"{lease.Id:x16}", seconds), $"renewed for {seconds} s");
    }

    private static async Task KeepAliveAsync(DataInvocation call, LeaseInfo lease, CancellationToken cancellation)
    {
        long sent = TimeProvider.System.GetTimestamp();
        await RenewAsync(call, lease, cancellation);
        using var keepAlive = new KeepAlive(TimeProvider.System, lease.TimeToLive < Day ? lease.TimeToLive : Day, sent, lost =>
            call.Client.RenewLeaseAsync(lease.Id, lease.TimeToLive, lost)
        );
        await Task.WhenAny(Task.Delay(Timeout.Infinite, keepAlive.Lost)).WaitAsync(cancellation);
        throw new CommandFailedException(
            ExitCodes.Negative,
            $"The lease {lease.Id:x16} was revoked, or could not be renewed in time. Grant a new one, and write its records again."
        );
    }

    private static async Task RevokeAsync(DataInvocation call, LeaseInfo lease, CancellationToken cancellation)
    {
        await call.Client.RevokeLeaseAsync(lease.Id, cancellation);
        await PrintAsync(call, new LeaseReport($"{lease.Id:x16}"), "revoked");
    }

    private static CommandFailedException Ended(ulong id) => new(ExitCodes.Negative, $"The lease {id:x16} has ended or never existed.");

    private static Task PrintAsync(DataInvocation call, LeaseReport report, string text) =>
        call.Shell.Out.WriteLineAsync(call.Json ? JsonSerializer.Serialize(report, CliJson.Lines.LeaseReport) : text);
}
