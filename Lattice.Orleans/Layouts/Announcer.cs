using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Layouts;

/// <summary>Keeps one <see cref="SiloAnnouncement"/> of this silo stored.</summary>
internal sealed class Announcer
{
    public static readonly TimeSpan Interval = SiloAnnouncement.TimeToLive / 3;

    private readonly byte[] _key;
    private readonly TimeProvider _time;
    private (SiloAnnouncement Announcement, long At)? _stored;

    /// <param name="part">The last name in the key.</param>
    /// <param name="services">Services of the silo.</param>
    public Announcer(string part, IServiceProvider services)
    {
        ClusterOptions cluster = services.GetRequiredService<IOptions<ClusterOptions>>().Value;
        string address = services.GetRequiredService<ILocalSiloDetails>().SiloAddress.ToParsableString();
        _key = RecordKey.Prefix(cluster.ServiceId, Folders.Silos, cluster.ClusterId, address, part)[..^1];
        _time = ProviderClock.Of(services);
        Plain = new SiloAnnouncement(RecordFormat.Current, services.GetService<IHostEnvironment>()?.ApplicationName ?? "");
    }

    /// <summary>Says only that the silo runs.</summary>
    public SiloAnnouncement Plain { get; }

    /// <summary>Writes the announcement if it has changed, or has to be renewed.</summary>
    public async Task AnnounceAsync(ILatticeClient lattice, SiloAnnouncement announcement, CancellationToken cancellation)
    {
        if (_stored is var (stored, at) && stored == announcement && _time.GetElapsedTime(at) < Interval * 0.9)
        {
            return;
        }

        long began = _time.GetTimestamp();
        _stored = null;
        await lattice.PutAsync(_key, announcement.Encode(), SiloAnnouncement.TimeToLive, cancellation).ConfigureAwait(false);
        _stored = (announcement, began);
    }

    public Task WithdrawAsync(ILatticeClient lattice, CancellationToken cancellation) => lattice.DeleteAsync(_key, cancellation);
}
