using System.Collections.Concurrent;
using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;

namespace Lattice.Orleans.Storage;

/// <summary>
/// Checks that another provider sees the records of a storage. Different clients may reach one cluster, and a restored copy has the id of
/// its source. So one client writes a record, and the other has to find it.
/// </summary>
internal sealed class SameClusterCheck(string service, LatticeProviderOptions storage, ProviderClients clients)
{
    private static readonly TimeSpan ProbeLifetime = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<LatticeProviderOptions, bool> _confirmed = new();

    /// <exception cref="InvalidOperationException">The provider uses another cluster.</exception>
    public async ValueTask RequireAsync(LatticeProviderOptions provider, CancellationToken cancellation)
    {
        if (_confirmed.ContainsKey(provider))
        {
            return;
        }

        if (!provider.SharesClusterWith(storage) && !await FindsProbeAsync(provider, cancellation).ConfigureAwait(false))
        {
            throw new InvalidOperationException(
                "One commit needs one cluster, but the streams or reminders use another one than the storage. Nothing was written."
            );
        }

        _confirmed.TryAdd(provider, true);
    }

    public async Task<bool> FindsProbeAsync(LatticeProviderOptions provider, CancellationToken cancellation)
    {
        ILatticeClient writer = await clients.GetAsync(storage).ConfigureAwait(false);
        ILatticeClient reader = await clients.GetAsync(provider).ConfigureAwait(false);
        byte[] key = [.. RecordKey.Prefix(service, Folders.Probes), .. Encoding.ASCII.GetBytes(StateValue.NewId())];
        await writer.PutAsync(key, "1"u8.ToArray(), ProbeLifetime, cancellation).ConfigureAwait(false);
        return await reader.DeleteAsync(key, cancellation).ConfigureAwait(false);
    }
}
