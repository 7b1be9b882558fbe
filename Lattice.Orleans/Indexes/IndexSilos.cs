using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.States;
using Orleans.Metadata;

namespace Lattice.Orleans.Indexes;

/// <summary>What the silos do about one index.</summary>
/// <param name="Obstacle">Names a running silo whose writes make it wrong; null if there is none.</param>
/// <param name="IsWanted">Whether a running silo has it.</param>
/// <param name="Builder">The address of the silo of this Orleans cluster that builds it; null if none can.</param>
/// <param name="Strangers">The members of this Orleans cluster that do not have it, also the dead ones.</param>
internal sealed record IndexSurvey(string? Obstacle, bool IsWanted, string? Builder, ClusterMember[] Strangers);

/// <summary>
/// Finds out which silos have acknowledged an index, and which write its states. For a member of this Orleans cluster without an
/// announcement, such as a dead one, its mark and its grain classes tell that.
/// </summary>
internal sealed class IndexSilos(
    StateRecords states,
    IndexMarks stored,
    ILocalSiloDetails self,
    IClusterMembershipService membership,
    IClusterManifestProvider manifests,
    TimeProvider time
)
{
    private static readonly TimeSpan ManifestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ManifestPolling = TimeSpan.FromMilliseconds(20);

    public string Self { get; } = self.SiloAddress.ToParsableString();

    public MembershipVersion Version => membership.CurrentSnapshot.Version;

    /// <summary>Such a silo has no grains yet, and the others cannot ask it for its classes.</summary>
    public static bool IsJoining(ClusterMember silo) => silo.Status is SiloStatus.Created or SiloStatus.Joining;

    public async Task<IndexSurvey> SurveyAsync(IndexLayout index, CancellationToken cancellation)
    {
        if (membership.CurrentSnapshot.Members.Values.Any(IsJoining))
        {
            // It may be active already, and write states.
            await membership.Refresh(default, cancellation).ConfigureAwait(false);
        }

        ClusterMember[] members = [.. membership.CurrentSnapshot.Members.Values.OrderBy(silo => silo.SiloAddress)];
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        AnnouncedSilo[] announced = await ReadRunningAsync(lattice, cancellation).ConfigureAwait(false);
        Dictionary<SiloAddress, IndexMark> marks = await stored
            .ReadMarksAsync(lattice, IndexKeys.Of(states.Service, index.Id), cancellation)
            .ConfigureAwait(false);
        ClusterMember[] strangers = Array.FindAll(members, silo => !Has(silo));
        ClusterMember[] running = Array.FindAll(members, silo => silo.Status != SiloStatus.Dead && Has(silo));
        ClusterMember? builder = Array.Find(running, silo => silo.Status == SiloStatus.Active && WritesStates(silo));
        string? obstacle = FindDisagreement(index, announced)
            ?? FindAnnouncedWriter(index, announced)
            ?? await FindWriterAsync(index, strangers.Where(silo => AnnouncementOf(silo) is null), marks, cancellation)
                .ConfigureAwait(false);
        return new IndexSurvey(
            obstacle,
            IsWanted: running.Length > 0 || Array.Exists(announced, silo => Find(index, silo) is not null),
            builder?.SiloAddress.ToParsableString(),
            strangers
        );

        AnnouncedSilo? AnnouncementOf(ClusterMember silo) =>
            Array.Find(announced, other => other.Cluster == self.ClusterId && other.Address == silo.SiloAddress.ToParsableString());

        bool Has(ClusterMember silo) =>
            AnnouncementOf(silo) is { } own
                ? Find(index, own) is not null
                : marks.GetValueOrDefault(silo.SiloAddress)?.ConflictsWith(index.Function) == false;

        bool WritesStates(ClusterMember silo) =>
            AnnouncementOf(silo) is { } own ? Hosts(index, own) : marks[silo.SiloAddress].Kinds is not [];
    }

    private static AnnouncedIndex? Find(IndexLayout index, AnnouncedSilo silo) =>
        Array.Find(silo.Announcement.Storage!.Indexes, own => own.Id == index.Id);

    private static bool Hosts(IndexLayout index, AnnouncedSilo silo) => silo.Announcement.Storage!.Kinds.Intersect(index.Kinds).Any();

    private static string? FindDisagreement(IndexLayout index, AnnouncedSilo[] announced) =>
        (
            from silo in announced
            from other in announced
            where Find(index, silo)?.DisagreesWith == other.Address
            select $"Its function gives other values on the silo {silo.Address} than in the build by {other.Address}. "
                + "Let it depend only on the state, or restart the silos with the same settings."
        ).FirstOrDefault();

    private static string? FindAnnouncedWriter(IndexLayout index, AnnouncedSilo[] announced)
    {
        if (Array.Find(announced, silo => Hosts(index, silo) && Find(index, silo) is null) is not { } writer)
        {
            return null;
        }

        bool hasSameName = Array.Exists(writer.Announcement.Storage!.Indexes, own => FirstOf(own.Id) == FirstOf(index.Id));
        return Describe(writer.Address, hasSameName);

        static string FirstOf(string id) => id.TrimEnd('/').Split('~')[0];
    }

    private static string Describe(string silo, bool hasOtherFunction) =>
        hasOtherFunction
            ? $"The silo {silo} has another function for it. It is built when all silos have the same."
            : $"The silo {silo} runs a version without it. It is built after that silo's end.";

    /// <summary>A storage may be renamed while its states stay, so the silos of all storages count.</summary>
    private async Task<AnnouncedSilo[]> ReadRunningAsync(ILatticeClient lattice, CancellationToken cancellation)
    {
        AnnouncedSilo[] all = await new LayoutRecords(lattice, states.Service).ReadSilosAsync(cancellation).ConfigureAwait(false);
        return
        [
            .. all.Where(silo => silo.Announcement.Storage is not null && !IsDead(silo))
                .GroupBy(silo => (silo.Cluster, silo.Address), (_, parts) => Combine([.. parts])),
        ];

        bool IsDead(AnnouncedSilo silo) =>
            silo.Cluster == self.ClusterId
            && membership.CurrentSnapshot.GetSiloStatus(SiloAddress.FromParsableString(silo.Address)) == SiloStatus.Dead;

        AnnouncedSilo Combine(AnnouncedSilo[] parts)
        {
            AnnouncedStorage[] storages = [.. parts.Select(part => part.Announcement.Storage!)];
            var whole = new AnnouncedStorage([.. storages.SelectMany(one => one.Kinds)], [.. storages.SelectMany(one => one.Indexes)]);
            return parts[0] with { Announcement = parts[0].Announcement with { Storage = whole } };
        }
    }

    private async Task<string?> FindWriterAsync(
        IndexLayout index,
        IEnumerable<ClusterMember> strangers,
        Dictionary<SiloAddress, IndexMark> marks,
        CancellationToken cancellation
    )
    {
        foreach (ClusterMember silo in strangers.Where(silo => silo.Status != SiloStatus.Dead && !IsJoining(silo)))
        {
            bool hasOtherFunction = marks.ContainsKey(silo.SiloAddress);
            if (hasOtherFunction || !await IsHarmlessAsync(silo.SiloAddress, index.Kinds, cancellation).ConfigureAwait(false))
            {
                return Describe(silo.SiloAddress.ToParsableString(), hasOtherFunction);
            }
        }

        return null;
    }

    /// <summary>Whether a silo is known to write none of these states unannounced. Orleans learns that once the silo is active.</summary>
    private async Task<bool> IsHarmlessAsync(SiloAddress silo, string[] kinds, CancellationToken cancellation)
    {
        GrainManifest? manifest;
        for (TimeSpan waited = default; !manifests.Current.Silos.TryGetValue(silo, out manifest); waited += ManifestPolling)
        {
            if (waited > ManifestTimeout || membership.CurrentSnapshot.GetSiloStatus(silo) != SiloStatus.Active)
            {
                return false;
            }

            await Task.Delay(ManifestPolling, time, cancellation).ConfigureAwait(false);
        }

        return !kinds.Any(kind => AnnouncedKinds.MayWriteUnannounced(manifest, StateSet.Parse(kind)));
    }
}
