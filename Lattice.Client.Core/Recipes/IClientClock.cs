namespace Lattice.Client.Core.Recipes;

/// <summary>A client with a clock of its own. Its locks and leases are renewed by that clock.</summary>
internal interface IClientClock
{
    TimeProvider Time { get; }

    static TimeProvider Of(ILatticeClient client) => (client as IClientClock)?.Time ?? TimeProvider.System;
}
