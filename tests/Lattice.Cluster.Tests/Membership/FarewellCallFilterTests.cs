using System.Reflection;
using Lattice.Silo.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Serialization.Invocation;

namespace Lattice.Cluster.Tests.Membership;

public sealed class FarewellCallFilterTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly ApplicationLifetime _lifetime = new(NullLogger<ApplicationLifetime>.Instance);

    [Theory]
    [InlineData("Ping", false)]
    [InlineData("ProbeIndirectly", false)]
    [InlineData("CancelCallsAsync", true)]
    [InlineData("MembershipChangeNotification", true)]
    public async Task A_stop_ends_an_earlier_call_to_a_silo_that_hangs(string method, bool succeeds)
    {
        Task call = CreateFilter().Invoke(new Call(method, new TaskCompletionSource().Task));
        Assert.False(call.IsCompleted);

        _lifetime.StopApplication();

        await call.WaitAsync(Patience)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.Equal(succeeds ? TaskStatus.RanToCompletion : TaskStatus.Faulted, call.Status);
    }

    [Fact]
    public async Task A_silo_that_is_asked_to_stop_during_its_start_does_not_wait_for_one_that_hangs()
    {
        using var requested = new CancellationTokenSource();
        Task call = CreateFilter(requested.Token).Invoke(new Call("MembershipChangeNotification", new TaskCompletionSource().Task));
        Assert.False(call.IsCompleted);

        await requested.CancelAsync();

        await call.WaitAsync(Patience);
    }

    [Theory]
    [InlineData("Ping")]
    [InlineData("UnregisterAsync")]
    public async Task A_running_silo_learns_that_a_call_has_failed(string method)
    {
        var call = new Call(method, Task.FromException(new SiloUnavailableException()));

        await Assert.ThrowsAsync<SiloUnavailableException>(() => CreateFilter().Invoke(call));
    }

    private FarewellCallFilter CreateFilter(CancellationToken stopRequested = default) =>
        new(_lifetime, TimeProvider.System, stopRequested);

    private sealed class Call(string method, Task answered) : IOutgoingGrainCallContext
    {
        public string MethodName => method;

        public Response? Response { get; set; }

        public object? Result { get; set; }

        public IGrainContext? SourceContext => null;

        public GrainId? SourceId => null;

        public GrainId TargetId => default;

        public GrainInterfaceType InterfaceType => default;

        public string InterfaceName => throw new NotSupportedException();

        public IInvokable Request => throw new NotSupportedException();

        public object Grain => throw new NotSupportedException();

        public MethodInfo InterfaceMethod => throw new NotSupportedException();

        public Task Invoke() => answered;
    }
}
