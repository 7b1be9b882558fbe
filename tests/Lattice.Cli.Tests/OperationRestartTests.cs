using Lattice.Cli.Operations;
using Lattice.Grains;

namespace Lattice.Cli.Tests;

public sealed class OperationRestartTests
{
    private const string Refusal = "Node 2 does not respond.";

    private static readonly OperationRequest Forced = new()
    {
        Id = Guid.NewGuid(),
        Kind = OperationKind.TransferLeadership,
        Node = 2,
        Who = "test",
        IsConfirmed = true,
    };

    private int _starts;
    private TimeSpan _paused;

    [Fact]
    public async Task A_forced_transfer_outlasts_refusals_and_further_losses_while_the_membership_settles()
    {
        OperationRestart restart = Create(Forced, refusals: 2);

        for (int losses = 0; losses < 3; losses++)
        {
            Assert.Null((await restart.RunAsync()).Refusal);
        }

        Assert.Equal((5, TimeSpan.FromSeconds(4)), (_starts, _paused));
    }

    [Fact]
    public async Task A_lasting_refusal_ends_the_command_with_its_reason()
    {
        var failure = await Assert.ThrowsAsync<CommandFailedException>(Create(Forced, refusals: int.MaxValue).RunAsync);

        Assert.EndsWith(Refusal, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Other_operations_are_not_started_again()
    {
        await Assert.ThrowsAsync<CommandFailedException>(Create(Forced with { IsConfirmed = false }, refusals: 0).RunAsync);

        Assert.Equal(0, _starts);
    }

    private OperationRestart Create(OperationRequest request, int refusals)
    {
        return new OperationRestart(request, StartAsync, PauseAsync);

        Task<OperationReport> StartAsync() =>
            Task.FromResult(new OperationReport { Request = request, Refusal = ++_starts <= refusals ? Refusal : null });

        Task PauseAsync(TimeSpan time)
        {
            _paused += time;
            return Task.CompletedTask;
        }
    }
}
