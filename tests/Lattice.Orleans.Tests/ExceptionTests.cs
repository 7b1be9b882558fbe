using Lattice.Client;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Lattice.Orleans.Tests;

/// <summary>The exception of a provider reaches a caller on another silo.</summary>
public sealed class ExceptionTests
{
    [Fact]
    public void Every_exception_of_the_client_keeps_its_type_and_members()
    {
        LatticeException[] all =
        [
            new("a", new IOException("cause")),
            new LatticeUnavailableException("b"),
            new LatticeTimeoutException("c", new TimeoutException("cause")),
            new LatticeOverloadedException("d"),
            new LatticeDiskFullException("e"),
            new LatticeAccessException(AccessRefusal.TokenRevoked, "f"),
            new LatticeQuotaException(AccessRefusal.BytesQuota, "h"),
            new LatticeLeaseExpiredException(7),
            new LatticeWatchExpiredException(),
            new LatticeRequestException(RefusalReason.Busy, "g"),
            new LatticeAdminException("i") { Outcome = TokenOutcome.NotFound },
        ];
        using ServiceProvider services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        Serializer serializer = services.GetRequiredService<Serializer>();

        Assert.Equal(
            all.Select(Describe),
            all.Select(e => Describe(serializer.Deserialize<Exception>(serializer.SerializeToArray<Exception>(e))!))
        );
        Assert.Empty(
            typeof(LatticeException).Assembly.ExportedTypes.Where(typeof(Exception).IsAssignableFrom).Except(all.Select(e => e.GetType()))
        );

        static string Describe(Exception e) =>
            $"{e.GetType()} {e.Message} {e.InnerException?.Message} {(e as LatticeAccessException)?.Refusal} "
            + $"{(e as LatticeLeaseExpiredException)?.Lease} {(e as LatticeRequestException)?.Reason} "
            + $"{(e as LatticeQuotaException)?.Quota} {(e as LatticeAdminException)?.Outcome}";
    }
}
