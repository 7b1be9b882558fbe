using System.Net;
using Lattice.Embedded.Configuration;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Embedded.Security;

/// <summary>Applies <see cref="Exposure"/> to a silo, whose application may also tell Orleans to listen at other addresses.</summary>
internal sealed class ExposureValidator(NodeSettings settings, IOptions<EndpointOptions> endpoints) : IConfigurationValidator
{
    /// <summary>Returns the addresses at which Orleans listens.</summary>
    public static IEnumerable<string> AddressesOf(EndpointOptions silo)
    {
        yield return Format(silo.SiloListeningEndpoint ?? new IPEndPoint(silo.AdvertisedIPAddress, silo.SiloPort));
        if (silo.GatewayPort != 0)
        {
            yield return Format(silo.GatewayListeningEndpoint ?? new IPEndPoint(silo.AdvertisedIPAddress, silo.GatewayPort));
        }

        static string Format(IPEndPoint end) => HostPort.Format(end.Address.ToString(), end.Port);
    }

    /// <inheritdoc/>
    public void ValidateConfiguration()
    {
        if ((Exposure.FindRefusal(settings) ?? Exposure.FindRefusal(settings, AddressesOf(endpoints.Value))) is { } refusal)
        {
            throw new OrleansConfigurationException(refusal);
        }
    }
}
