using Lattice.Grains;
using Lattice.Grains.Abstractions.Access;
using Lattice.Grains.Access;
using Lattice.Node.Admission;

namespace Lattice.Embedded.Security;

/// <summary>Authorizes every grain call from outside the cluster.</summary>
internal sealed class AccessFilter(ITokenAuthorizer authorizer, IRequestGate gate, GatewayCallers callers) : IIncomingGrainCallFilter
{
    /// <inheritdoc/>
    public Task Invoke(IIncomingGrainCallContext context) =>
        context.SourceId is { } source && ExternalCaller.Is(source) ? CheckAsync(context, source) : context.Invoke();

    private async Task CheckAsync(IIncomingGrainCallContext context, GrainId source)
    {
        // The grain's own calls must not carry the token.
        var client = new ClientIdentity(RequestContext.Get(CallerContext.Token) as string, Certificate: null, callers.Describe(source));
        RequestContext.Remove(CallerContext.Token);
        if (context is { Grain: IShardGrain shard, InterfaceMethod.DeclaringType: var type } && type == typeof(IShardGrain) && IsOwn(shard))
        {
            context.Result = await ServeAsync(client, shard, context).ConfigureAwait(true);
            return;
        }

        LatticeRole required = RequiredRoles.IsForEveryToken(context.InterfaceMethod)
            ? LatticeRole.None
            : RequiredRoles.Of(context.Request, context.Grain?.GetType());
        var demand = new Demand($"{context.InterfaceMethod.DeclaringType?.Name}.{context.MethodName}", required);
        if (authorizer.Authorize(client, demand, out _) is { } rejection)
        {
            throw rejection;
        }

        await context.Invoke().ConfigureAwait(true);
    }

    private static bool IsOwn(IShardGrain shard) => shard.GetType().Assembly == typeof(LatticeGrainServices).Assembly;

    /// <summary>The grain has no state, so it may be called from any thread.</summary>
    private async Task<ShardReply> ServeAsync(ClientIdentity client, IShardGrain shard, IIncomingGrainCallContext context)
    {
        bool isWrite = context.MethodName == nameof(IShardGrain.Write);
        ShardRequest request = context.Request.GetArgument(0) as ShardRequest ?? throw new ArgumentException("The request is null.");
        (ShardReply? reply, AccessRefusedException? rejection) = await gate.ServeAsync(
                client,
                (uint)context.TargetId.GetIntegerKey(),
                isWrite,
                request,
                context.MethodName switch
                {
                    nameof(IShardGrain.Write) => shard.Write,
                    nameof(IShardGrain.QueryAll) => shard.QueryAll,
                    _ => shard.Query,
                }
            )
            .ConfigureAwait(true);
        return reply ?? throw rejection!;
    }
}
