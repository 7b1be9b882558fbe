using System.Collections.Frozen;
using System.Diagnostics;
using System.Text.Json;
using Lattice.Core.Telemetry;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Grains.Calls;
using Lattice.Grains.Operations;
using Lattice.Silo.Security;

namespace Lattice.Silo.Requests;

/// <summary>Makes the grain calls that clients request over their connections.</summary>
internal sealed class CallDispatcher(IGrainFactory grains, MajorityRecovery recovery)
{
    private static readonly FrozenDictionary<string, (GrainCall Call, LatticeRole Role)> Known = GrainCalls.All.ToFrozenDictionary(
        call => call.Name,
        call => (call, RequiredRoles.Of(call.Grain.GetMethod(call.Method)!)),
        StringComparer.Ordinal
    );

    /// <summary>Returns the role that a call needs. Calls that the node does not know only get an error message.</summary>
    public static LatticeRole RoleOf(string name) => Known.TryGetValue(name, out var known) ? known.Role : LatticeRole.Read;

    /// <summary>Makes an authorized call.</summary>
    /// <param name="request">The call.</param>
    /// <param name="bearer">Name of the caller's token for the audit trail; null if the call needs no administrator.</param>
    /// <param name="caller">Trace context of the caller; the default value if it has none.</param>
    public async Task<ShardReply> InvokeAsync(CallRequest request, string? bearer, ActivityContext caller)
    {
        if (!Known.TryGetValue(request.Name, out var known))
        {
            return Rejected($"The node does not support the call {request.Name}, because it runs an earlier version. Nothing was done.");
        }

        using Activity? activity =
            caller == default
                ? null
                : LatticeActivity.Source.StartActivity("lattice.call", ActivityKind.Server, caller)?.SetTag("lattice.method", request.Name);
        if (bearer is not null)
        {
            RequestContext.Set(CallerContext.Name, bearer);
        }

        try
        {
            return new ShardReply
            {
                Status = ShardStatus.Ok,
                Payload = await InvokeAsync(known.Call, request.Arguments).ConfigureAwait(false),
            };
        }
        catch (JsonException e)
        {
            return Rejected($"The arguments of the call {request.Name} are invalid: {e.Message} Nothing was done.");
        }
        catch (Exception e)
        {
            // The caller gets the exception, as with an Orleans call.
            activity?.SetStatus(ActivityStatusCode.Error, e.Message);
            return CallFailure.ReplyOf(e);
        }
    }

    private async Task<byte[]> InvokeAsync(GrainCall call, ReadOnlyMemory<byte> arguments)
    {
        bool isStart = call == GrainCalls.StartOperation;
        if ((isStart || call == GrainCalls.PlanOperation) && CallCodec.Decode<OperationRequest>(arguments) is { } operation)
        {
            if (isStart)
            {
                await recovery.PrepareAsync(operation).ConfigureAwait(false);
            }
            else if (await recovery.PlanAsync(operation).ConfigureAwait(false) is { } plan)
            {
                return CallCodec.Encode(plan);
            }
        }

        return await call.InvokeEncodedAsync(grains, arguments).ConfigureAwait(false);
    }

    private static ShardReply Rejected(string message) => new() { Status = ShardStatus.Malformed, Message = message };
}
