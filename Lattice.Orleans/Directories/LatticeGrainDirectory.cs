using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.GrainDirectory;

namespace Lattice.Orleans.Directories;

/// <summary>Stores the address of each activation in one record, <c>SERVICE/directory/CLUSTER/GRAIN</c>, as JSON.</summary>
internal partial class LatticeGrainDirectory(
    LatticeGrainDirectoryOptions options,
    ProviderClients clients,
    IOptions<ClusterOptions> cluster,
    ILogger<LatticeGrainDirectory> logger
) : IGrainDirectory
{
    private const int ConcurrentDeletes = 64;

    // All silos learn of a dead one within this time.
    private static readonly TimeSpan ClaimTime = TimeSpan.FromMinutes(10);

    private readonly byte[] _prefix = RecordKey.Prefix(cluster.Value.ServiceId, Folders.Directory, cluster.Value.ClusterId);
    private readonly byte[] _claims = RecordKey.Prefix(cluster.Value.ServiceId, Folders.DirectoryCleanup, cluster.Value.ClusterId);

    public virtual Task<GrainAddress?> Register(GrainAddress address, CancellationToken cancellationToken) =>
        Register(address, previousAddress: null, cancellationToken);

    /// <summary>Registers an activation if the grain has none, or if its present one is the previous address.</summary>
    /// <returns>The address that is registered now.</returns>
    public virtual async Task<GrainAddress?> Register(
        GrainAddress address,
        GrainAddress? previousAddress,
        CancellationToken cancellationToken
    )
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        byte[] key = GrainKeys.Of(_prefix, address.GrainId);
        byte[] value = DirectoryRow.Encode(address);
        Expected expected = Expected.Absent;
        while (true)
        {
            CompareAndSetResult result = await lattice
                .CompareAndSetAsync(key, expected, value, cancellation: cancellationToken)
                .ConfigureAwait(false);
            if (result.Succeeded)
            {
                return address;
            }

            if (result.Present is not { } present)
            {
                // The previous address was unregistered in the meantime.
                expected = Expected.Absent;
                continue;
            }

            GrainAddress registered = DirectoryRow.Decode(present);
            if (!registered.Matches(previousAddress))
            {
                return registered;
            }

            expected = Expected.Revision(present.Revision);
        }
    }

    /// <summary>Removes the address if it is still registered.</summary>
    public virtual async Task Unregister(GrainAddress address, CancellationToken cancellationToken)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        byte[] key = GrainKeys.Of(_prefix, address.GrainId);
        LatticeRecord? present = await lattice.GetAsync(key, cancellation: cancellationToken).ConfigureAwait(false);
        if (present is not null && DirectoryRow.Decode(present).Matches(address))
        {
            var remove = new Command([Condition.HasRevision(key, present.Revision)], [Operation.Delete(key)]);
            await lattice.ExecuteAsync(remove, cancellationToken).ConfigureAwait(false);
        }
    }

    public virtual async Task<GrainAddress?> Lookup(GrainId grainId, CancellationToken cancellationToken)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        LatticeRecord? present = await lattice
            .GetAsync(GrainKeys.Of(_prefix, grainId), cancellation: cancellationToken)
            .ConfigureAwait(false);
        return present is null ? null : DirectoryRow.Decode(present);
    }

    /// <summary>
    /// Removes the addresses of dead silos. Every silo calls this method, and the first one does the work, because it reads the whole
    /// directory. If it fails, the addresses remain until their grains are used again: Orleans ignores them.
    /// </summary>
    public async Task UnregisterSilos(List<SiloAddress> siloAddresses)
    {
        try
        {
            ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
            var claimed = new HashSet<SiloAddress>();
            foreach (SiloAddress silo in siloAddresses)
            {
                byte[] claim = [.. _claims, .. Encoding.ASCII.GetBytes(silo.ToParsableString())];
                if ((await lattice.CompareAndSetAsync(claim, Expected.Absent, default, ClaimTime).ConfigureAwait(false)).Succeeded)
                {
                    claimed.Add(silo);
                }
            }

            if (claimed.Count > 0)
            {
                await RemoveAsync(lattice, claimed).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            // An exception would end the silo's observation of the membership.
            LogNotRemoved(string.Join(", ", siloAddresses), e);
        }
    }

    // Orleans 10.2 has only these overloads. Later versions bind to those with a cancellation, because they are virtual.
    Task<GrainAddress?> IGrainDirectory.Register(GrainAddress address) => Register(address, CancellationToken.None);

    Task<GrainAddress?> IGrainDirectory.Register(GrainAddress address, GrainAddress? previousAddress) =>
        Register(address, previousAddress, CancellationToken.None);

    Task IGrainDirectory.Unregister(GrainAddress address) => Unregister(address, CancellationToken.None);

    Task<GrainAddress?> IGrainDirectory.Lookup(GrainId grainId) => Lookup(grainId, CancellationToken.None);

    private async Task RemoveAsync(ILatticeClient lattice, HashSet<SiloAddress> silos)
    {
        byte[] end = [.. _prefix[..^1], (byte)(_prefix[^1] + 1)];
        await Parallel
            .ForEachAsync(
                lattice.ScanAsync(_prefix, end, consistency: ReadConsistency.Local),
                new ParallelOptions { MaxDegreeOfParallelism = ConcurrentDeletes },
                async (found, cancellation) =>
                {
                    if (DirectoryRow.Decode(found.Record).SiloAddress is { } silo && silos.Contains(silo))
                    {
                        var remove = new Command([Condition.HasRevision(found.Key, found.Record.Revision)], [Operation.Delete(found.Key)]);
                        await lattice.ExecuteAsync(remove, cancellation).ConfigureAwait(false);
                    }
                }
            )
            .ConfigureAwait(false);
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The addresses of the dead silos {Silos} remain in the grain directory until their grains are used again"
    )]
    private partial void LogNotRemoved(string silos, Exception exception);
}
