using System.Globalization;
using Lattice.Client.Core.Applications;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Journaling;

/// <summary>
/// Durable Jobs name a shard's owner with a version of the membership, as if there were only one table. But each <c>ClusterId</c> has its
/// own, and so has a copy for tests.
/// </summary>
internal sealed class ShardOwners(PatientClient client, IServiceProvider services)
{
    private const string Owner = "DurableJobsOwner";
    private const string Version = "DurableJobsMembershipVersion";

    private ClusterOptions Cluster => services.GetRequiredService<IOptions<ClusterOptions>>().Value;

    private ClusterMembershipSnapshot Membership => services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot;

    /// <summary>Two sets of silos would take such a shard from each other, until Orleans gives its jobs up after the third time.</summary>
    public async Task<bool> IsOfOtherRunningSetAsync(JournalHead head, CancellationToken cancellation)
    {
        if (
            head.Properties.GetValueOrDefault(Owner) is not { } owner
            || Membership.Members.Keys.Any(silo => silo.ToParsableString() == owner)
        )
        {
            return false;
        }

        AnnouncedSilo[] silos = await client
            .RunAsync(lattice => new LayoutRecords(lattice, Cluster.ServiceId).ReadSilosAsync(cancellation).AsTask(), cancellation)
            .ConfigureAwait(false);
        return Array.Exists(silos, silo => silo.Address == owner && silo.Cluster != Cluster.ClusterId);
    }

    /// <summary>Orleans would wait until its own table has reached the version of another one, and look at no shard meanwhile.</summary>
    public async Task<JournalHead> WithOwnVersionAsync(JournalHead head, CancellationToken cancellation)
    {
        bool isOfOtherTable =
            long.TryParse(head.Properties.GetValueOrDefault(Version), CultureInfo.InvariantCulture, out long version)
            && version > Membership.Version.Value
            && version
                > (await services.GetRequiredService<IMembershipTable>().ReadAllAsync(cancellation).ConfigureAwait(false)).Version.Version;
        return isOfOtherTable ? head with { Properties = new(head.Properties, StringComparer.Ordinal) { [Version] = "0" } } : head;
    }
}
