using static Lattice.Etcd.Protos.HealthCheckResponse.Types;

namespace Lattice.Etcd.Services;

/// <summary>gRPC's health protocol. Like etcd, a node serves as soon as it has its keys, also without a majority.</summary>
internal sealed class HealthService(EtcdLayer layer)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private ServingStatus Status => layer.Space.Position is null ? ServingStatus.NotServing : ServingStatus.Serving;

    public void AddTo(IMethodTable table)
    {
        table.Unary<EmptyRequest, HealthCheckResponse>(new("grpc.health.v1.Health/Check", LatticeRole.None), (_, _) =>
            Task.FromResult(new HealthCheckResponse { Status = Status })
        );
        table.Streaming<EmptyRequest, HealthCheckResponse>(new("grpc.health.v1.Health/Watch", LatticeRole.None), (_, send, call) =>
            WatchAsync(send, call)
        );
    }

    private async Task WatchAsync(Send<HealthCheckResponse> send, Call call)
    {
        for (ServingStatus sent = ServingStatus.Unknown; ; await Task.Delay(PollInterval, call.Cancellation))
        {
            if (Status is var status && status != sent)
            {
                sent = status;
                await send([new HealthCheckResponse { Status = status }]);
            }
        }
    }
}
