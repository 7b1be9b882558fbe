using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Orleans.Connections;

/// <summary>
/// The clock of the providers' leases, pauses and timeouts. A test of the providers registers one to steer them.
/// It is not the application's <see cref="TimeProvider"/>: a test of grains stops that one or advances it by days, while announcements
/// expire by the cluster's clock.
/// </summary>
internal sealed record ProviderClock(TimeProvider Time)
{
    public static TimeProvider Of(IServiceProvider services) => services.GetService<ProviderClock>()?.Time ?? TimeProvider.System;
}
