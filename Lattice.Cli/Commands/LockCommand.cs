using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using Lattice.Cli.Output;
using Lattice.Client;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice lock NAME -- COMMAND</c>: runs a program while it holds a lock.</summary>
internal static class LockCommand
{
    // As in shells.
    private const int NotStarted = 127;

    public static Command Create(Shell shell)
    {
        var name = new Argument<string>("NAME") { Description = "Name of the lock" };
        name.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var text }] && (text.Length == 0 || text.Contains('}', StringComparison.Ordinal)))
            {
                result.AddError("The name of a lock cannot be empty or contain '}'.");
            }
        });
        var program = new Argument<string[]>("COMMAND")
        {
            Description = "The program and its arguments, after --",
            Arity = ArgumentArity.OneOrMore,
        };
        var ttl = new Option<TimeSpan?>("--ttl")
        {
            Description = "Time until the lock is free after a crash; default: 15s",
            HelpName = "TIME",
            CustomParser = result => DurationArgument.Parse(result, leastSeconds: 1, mostDays: 1),
        };
        var wait = new Option<TimeSpan?>("--wait")
        {
            Description = "Longest wait for the lock, then exit code 1; default: no limit",
            HelpName = "TIME",
            CustomParser = result => DurationArgument.Parse(result, leastSeconds: 0, mostDays: 30),
        };
        return DataCommand.Create(
            shell,
            "lock",
            "Runs a command while holding a lock, and returns its exit code. Kills it if the lock is lost.",
            [name, program, ttl, wait],
            async (call, cancellation) =>
            {
                string wanted = call.Parsed.GetRequiredValue(name);
                LatticeLockOptions? options = call.Parsed.GetValue(ttl) is { } time ? new() { TimeToLive = time } : null;
                TimeSpan limit = call.Parsed.GetValue(wait) ?? Timeout.InfiniteTimeSpan;
                await using LatticeLock held = await call.Client.TryLockAsync(wanted, limit, options, cancellation)
                    ?? throw new CommandFailedException(ExitCodes.Negative, $"The lock '{wanted}' is held. The command was not run.");
                ProcessStartInfo start = Prepare(call.Parsed.GetRequiredValue(program), held);
                using CommandGuard? guard = CommandGuard.TryStart(start, () => held.TimeLeft);
                if (guard is null)
                {
                    shell.Error.WriteLine(
                        "lattice: Without /bin/sh, the command continues without the lock if lattice is killed or suspended."
                    );
                }

                using SupervisedCommand command = Start(start, guard);
                int exitCode = await command.WaitAsync(cancellation, held.Lost);
                return held.Lost.IsCancellationRequested || guard?.HasExpired == true
                    ? throw new CommandFailedException(
                        ExitCodes.Unavailable,
                        "The lock was lost: it was not renewed in time, or its record was deleted. "
                            + "The command has ended and may be incomplete."
                    )
                    : exitCode;
            },
            DataOptions.None
        );
    }

    private static ProcessStartInfo Prepare(string[] command, LatticeLock held)
    {
        // Unlike a shell, .NET prefers a program in the working directory to one on the PATH.
        ProcessStartInfo start = OperatingSystem.IsWindows() ? new(command[0], command[1..]) : new(Find(command[0]), command[1..]);
        start.Environment["LATTICE_LOCK_KEY"] = held.Key;
        start.Environment["LATTICE_FENCING_TOKEN"] = $"{held.FencingToken}";
        return start;
    }

    private static SupervisedCommand Start(ProcessStartInfo start, CommandGuard? guard)
    {
        try
        {
            return new SupervisedCommand(start, guard);
        }
        catch (Win32Exception e)
        {
            throw new CommandFailedException(NotStarted, e.Message, e);
        }
    }

    private static string Find(string program)
    {
        string[] folders = program.Contains('/', StringComparison.Ordinal)
            ? ["."]
            : Environment.GetEnvironmentVariable("PATH")?.Split(':') ?? [];
        return folders.Select(folder => Path.Combine(Environment.CurrentDirectory, folder, program)).FirstOrDefault(File.Exists)
            ?? throw new CommandFailedException(NotStarted, $"The program '{program}' was not found. Check its name and the PATH.");
    }
}
