using System.Diagnostics;
using System.Text.Json;
using Lattice.Core.Telemetry;
using Lattice.Grains.Access;
using Lattice.Node.Hosting;
using Lattice.Protocol.Calls;

namespace Lattice.Node.Calls;

/// <summary>Passes the calls of clients to their handlers.</summary>
internal sealed class CallDispatcher
{
    private readonly Dictionary<string, (LatticeRole Role, Handler Handle)> _handlers = new(StringComparer.Ordinal);

    private delegate Task<byte[]> Handler(ReadOnlyMemory<byte> arguments, Caller caller);

    /// <summary>Names of the calls that have a handler.</summary>
    public IEnumerable<string> Names => _handlers.Keys;

    /// <summary>Sets the handler of a call.</summary>
    public void Map<TArguments, TResult>(AdminCall<TArguments, TResult> call, Func<TArguments, Caller, Task<TResult>> handle)
    {
        _handlers.Add(call.Name, (call.Role, HandleAsync));

        async Task<byte[]> HandleAsync(ReadOnlyMemory<byte> arguments, Caller caller)
        {
            TArguments decoded = CallCodec.Decode<TArguments>(arguments) ?? throw new JsonException("There are none.");
            return CallCodec.Encode(await handle(decoded, caller).ConfigureAwait(false));
        }
    }

    /// <summary>Returns the role that a call needs. Calls that the node does not know only get an error message.</summary>
    public LatticeRole RoleOf(string name) => _handlers.TryGetValue(name, out var known) ? known.Role : LatticeRole.Read;

    /// <summary>Makes an authorized call.</summary>
    /// <param name="request">The call.</param>
    /// <param name="bearer">The caller's token; null if authentication is off.</param>
    /// <param name="trace">Trace context of the caller; the default value if it has none.</param>
    public async Task<ShardReply> InvokeAsync(CallRequest request, TokenRecord? bearer, ActivityContext trace)
    {
        if (!_handlers.TryGetValue(request.Name, out var known))
        {
            return Rejected($"The node does not support the call {request.Name}, because it runs an earlier version. Nothing was done.");
        }

        using Activity? activity =
            trace == default
                ? null
                : LatticeActivity.Source.StartActivity("lattice.call", ActivityKind.Server, trace)?.SetTag("lattice.method", request.Name);
        try
        {
            // Not on the thread that reads the connection: a handler may count files.
            var caller = new Caller(bearer);
            byte[] result = await Task.Run(() => known.Handle(request.Arguments, caller)).ConfigureAwait(false);
            return new ShardReply { Status = ShardStatus.Ok, Payload = result };
        }
        catch (JsonException e)
        {
            return Rejected($"The arguments of the call {request.Name} are invalid: {e.Message} Nothing was done.");
        }
        catch (Exception e)
        {
            // The caller gets the exception, as with an Orleans call. The trace gets only its type, because its message may name a key.
            activity?.SetStatus(ActivityStatusCode.Error, e.GetType().Name);
            return CallFailure.ReplyOf(e);
        }
    }

    private static ShardReply Rejected(string message) => new() { Status = ShardStatus.Malformed, Message = message };
}
