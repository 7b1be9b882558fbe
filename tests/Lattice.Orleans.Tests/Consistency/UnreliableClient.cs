using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using Lattice.Client;
using Lattice.Grains.Requests;

namespace Lattice.Orleans.Tests.Consistency;

public enum WriteFault
{
    LostRequest,
    LostAnswer,
    Overloaded,
}

/// <summary>Lets the next writes of a grain's state fail.</summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal class UnreliableClient : DispatchProxy
{
    private readonly ConcurrentDictionary<string, ConcurrentQueue<WriteFault>> _planned = new();
    private readonly SemaphoreSlim _applying = new(1);

    public InMemoryLatticeClient Real { get; } = new();

    /// <summary>The faults that the next moves of saved events to their queues meet.</summary>
    public ConcurrentQueue<WriteFault> MoveFaults { get; } = [];

    /// <summary>The last command that has stored a state.</summary>
    public Command? LastStateWrite { get; private set; }

    /// <summary>Every event that was ever stored. The queues lose theirs with the delivery.</summary>
    public ConcurrentQueue<ReadOnlyMemory<byte>> Events { get; } = [];

    /// <summary>The faults that the state of a grain has not met yet.</summary>
    public ConcurrentQueue<WriteFault> FaultsOf(IGrain grain) => _planned.GetOrAdd($"/state/member/{grain.GetGrainId()}", _ => []);

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
        args is [Command command, _]
            ? ExecuteAsync(command)
            : targetMethod!.Invoke(Real, BindingFlags.DoNotWrapExceptions, null, args, null);

    private async Task<CommandResult> ExecuteAsync(Command command)
    {
        // As over a network, the grain can run other calls meanwhile.
        await Task.Yield();
        string[] keys = [.. command.Operations.Select(operation => Encoding.UTF8.GetString(operation.Key.Span))];
        ConcurrentQueue<WriteFault>? faults = command.Conditions.Any(condition => condition.Key.Span.IndexOf("/streams/outbox/"u8) >= 0)
            ? MoveFaults
            : _planned.FirstOrDefault(p => keys.Any(key => key.EndsWith(p.Key, StringComparison.Ordinal))).Value;
        if (faults is null || !faults.TryPeek(out WriteFault fault))
        {
            return await ApplyAsync(command);
        }

        // Only the answer of an applied write is worth losing.
        if (fault == WriteFault.LostAnswer && await ApplyAsync(command) is { Status: not CommandStatus.Done } failed)
        {
            return failed;
        }

        faults.TryDequeue(out _);
        throw fault == WriteFault.Overloaded ? new LatticeOverloadedException("Too busy.") : new LatticeTimeoutException("No answer.");
    }

    private async Task<CommandResult> ApplyAsync(Command command)
    {
        // Two silos may append to one queue. The events are noted in its order.
        await _applying.WaitAsync();
        try
        {
            CommandResult result = await Real.ExecuteAsync(command);
            foreach (Operation put in result.Status == CommandStatus.Done ? command.Operations.Where(o => o.Kind == OperationKind.Put) : [])
            {
                if (put.Key.Span.IndexOf("}/events/"u8) >= 0)
                {
                    Events.Enqueue(put.Value);
                }
                else if (put.Key.Span.IndexOf("/state/member/"u8) >= 0)
                {
                    LastStateWrite = command;
                }
            }

            return result;
        }
        finally
        {
            _applying.Release();
        }
    }
}
