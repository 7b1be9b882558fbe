using Lattice.Client;

namespace Lattice.Cluster.Tests.Archiving;

[Alias("test.farewell")]
public interface IFarewellGrain : IGrainWithIntegerKey
{
    [Alias("activate")]
    Task ActivateAsync();
}

/// <summary>Writes a record when it is deactivated.</summary>
internal sealed class FarewellGrain(LatticeClient lattice) : Grain, IFarewellGrain
{
    public Task ActivateAsync() => lattice.PutAsync("tick", "");

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) =>
        lattice.PutAsync("k/last", "words", cancellation: cancellationToken);
}
