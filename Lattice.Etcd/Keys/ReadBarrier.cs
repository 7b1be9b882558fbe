using Lattice.Protocol.Threading;

namespace Lattice.Etcd.Keys;

/// <summary>Makes reads linearizable. All reads that wait share one synchronization, which begins after their arrival.</summary>
internal sealed class ReadBarrier(KeySpace space, FailureLog log, TimeSpan timeout, TimeProvider time, CancellationToken stopping)
{
    private readonly Lock _lock = new();
    private TaskCompletionSource<Grpc.Core.Status?>? _next;
    private bool _isRunning;

    public async Task PassAsync(CancellationToken cancellation)
    {
        try
        {
            if (await Join().WaitAsync(timeout, time, cancellation) is { } failure)
            {
                throw new Grpc.Core.RpcException(failure);
            }
        }
        catch (TimeoutException)
        {
            throw Errors.Timeout;
        }
    }

    public async Task<bool> TryPassAsync(TimeSpan within, CancellationToken cancellation)
    {
        Task<Grpc.Core.Status?> round = Join();
        await round.WaitAtMostAsync(within, time, cancellation);
        return round.IsCompleted && await round is null;
    }

    private Task<Grpc.Core.Status?> Join()
    {
        lock (_lock)
        {
            _next ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            if (!_isRunning)
            {
                _isRunning = true;
                _ = Task.Run(RunAsync, CancellationToken.None);
            }

            return _next.Task;
        }
    }

    private async Task RunAsync()
    {
        while (true)
        {
            TaskCompletionSource<Grpc.Core.Status?>? round;
            lock (_lock)
            {
                (round, _next, _isRunning) = (_next, null, _next is not null);
            }

            if (round is null)
            {
                return;
            }

            try
            {
                await space.SynchronizeAsync(stopping);
                round.SetResult(null);
            }
            catch (Exception e)
            {
                round.SetResult(log.Report(e).Status);
            }
        }
    }
}
