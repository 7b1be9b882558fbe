using Lattice.Core.Threading;
using Lattice.Node.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lattice.Cluster.Tests.Grains;

public sealed class PeriodicServiceTests
{
    [Fact]
    public async Task An_unexpected_failure_does_not_stop_a_background_task()
    {
        using var service = new FailingOnce();
        await service.StartAsync(CancellationToken.None);

        await service.RanAgain.Task.WaitAsync(TimeSpan.FromSeconds(30));

        Assert.False(service.ExecuteTask!.IsCompleted);
        await service.StopAsync(CancellationToken.None);
        Assert.True(service.ExecuteTask.IsCompletedSuccessfully);
    }

    private sealed class FailingOnce() : PeriodicService(TimeSpan.FromMilliseconds(10), BackgroundTimeProvider.Shared, NullLogger.Instance)
    {
        private bool _hasFailed;

        public TaskCompletionSource RanAgain { get; } = new();

        protected override Task RunOnceAsync(CancellationToken stopping)
        {
            if (!_hasFailed)
            {
                _hasFailed = true;
                throw new InvalidOperationException("a defect");
            }

            RanAgain.TrySetResult();
            return Task.CompletedTask;
        }
    }
}
