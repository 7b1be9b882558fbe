using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Client.Core.Applications;
using Lattice.Protocol.Streams;

namespace Lattice.Orleans.Membership;

/// <summary>All silos of an Orleans cluster, as stored in one record.</summary>
internal sealed record SiloTable
{
    // Orleans removes dead silos only after a week. The table must not outgrow its record if silos restart often.
    private const int MaxDeadSilos = 200;

    /// <summary>The table before the first silo joins.</summary>
    public static SiloTable Empty { get; } = new();

    public int Format { get; init; } = RecordFormat.Current;

    /// <summary>Random id. The table gets another one if it was lost and silos register again.</summary>
    public string? Id { get; init; }

    /// <summary>Number of changes, without heartbeats.</summary>
    public int Version { get; init; }

    public ImmutableArray<SiloRow> Silos { get; init; } = [];

    /// <summary>The history of the Lattice cluster in which the table was written last. 0: unknown, as after a write of 0.6.0.</summary>
    public ulong History { get; init; }

    // Nodes of version 0.6.0 expect the format first.
    public string Record { get; } = RecordTag.Membership.Name;

    public static SiloTable Decode(ReadOnlySpan<byte> value)
    {
        SiloTable table = JsonSerializer.Deserialize(value, SiloTableJson.Default.SiloTable)!;
        RecordFormat.Check(table.Format, "The membership table");
        return table;
    }

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, SiloTableJson.Default.SiloTable);

    public SiloRow? Find(SiloAddress silo)
    {
        string address = silo.ToParsableString();
        return Silos.FirstOrDefault(row => row.Address == address);
    }

    /// <summary>Whether the version was read from this table.</summary>
    public bool HasETag(TableVersion version) => version.VersionEtag == ETagOf(Version);

    /// <summary>Adds or replaces a row, and increments the version. Removes the oldest dead silos if there are too many.</summary>
    public SiloTable With(MembershipEntry entry)
    {
        var row = SiloRow.Of(entry, Version + 1);
        SiloRow[] silos = [.. Silos.Where(other => other.Address != row.Address), row];
        int tooOld = silos
            .Where(silo => silo.Status == SiloStatus.Dead)
            .Select(silo => silo.Changed)
            .OrderDescending()
            .ElementAtOrDefault(MaxDeadSilos);
        return this with
        {
            Id = Id ?? NewId(),
            Version = Version + 1,
            Silos = [.. silos.Where(silo => silo.Status != SiloStatus.Dead || silo.Changed > tooOld)],
        };
    }

    /// <summary>Sets the time of a silo's last heartbeat. Keeps the version and all ETags.</summary>
    public SiloTable WithHeartbeat(SiloRow row, DateTime at) => this with { Silos = Silos.Replace(row, row with { IAmAlive = at }) };

    /// <summary>Adds a silo again whose row was lost with the table, for example because an operator deleted the record.</summary>
    /// <param name="lost">The last table that had the silo.</param>
    /// <param name="row">The silo's row.</param>
    /// <returns>The changed table; null if the table was not lost, but the silo was removed from it.</returns>
    public SiloTable? Restore(SiloTable lost, SiloRow row)
    {
        if (Id == lost.Id)
        {
            return null;
        }

        // Silos ignore tables with lower versions than they have seen.
        int version = Math.Max(lost.Version, Version) + 1;
        return this with { Id = NewId(), Version = version, Silos = [.. Silos, row with { Changed = version }] };
    }

    /// <summary>
    /// Returns the table as it counts in the cluster's present history. If that lacks writes of the one in which the table was written, all
    /// its silos are dead, so new ones neither wait for them nor call their grains.
    /// </summary>
    public SiloTable In(HistoryIds history) => (history.MayLackWritesOf(History) ? WithDead(this) : this) with { History = history.Id };

    /// <summary>Whether this table was restored to a version before one that was read earlier.</summary>
    public bool HasGoneBackFrom(SiloTable earlier) => Id == earlier.Id && Version < earlier.Version;

    /// <summary>
    /// Declares the silos of a table from before a loss of writes dead, because their grains may remember these writes. Those that have
    /// started in the lost time are added: a silo stops when it reads that it is dead. A repetition changes nothing.
    /// </summary>
    public SiloTable WithDead(SiloTable lost)
    {
        HashSet<string> addresses = [.. lost.Silos.Select(row => row.Address)];
        IEnumerable<SiloRow> missing = lost.Silos.ExceptBy(Silos.Select(row => row.Address), row => row.Address);
        SiloRow[] silos = [.. Silos, .. missing.Where(row => row.Status != SiloStatus.Dead)];
        int leastVersion = lost.Version + LostSilos.LostVersions;
        if (Version >= leastVersion && !Array.Exists(silos, HasToDie))
        {
            return this;
        }

        int version = Math.Max(Version + 1, leastVersion);
        return this with
        {
            Id = Id ?? lost.Id,
            Version = version,
            Silos = [.. silos.Select(row => HasToDie(row) ? row with { Status = SiloStatus.Dead, Changed = version } : row)],
        };

        bool HasToDie(SiloRow row) => row.Status != SiloStatus.Dead && addresses.Contains(row.Address);
    }

    /// <summary>Removes the dead silos whose rows have not changed since the given time.</summary>
    public SiloTable WithoutDefunct(DateTimeOffset before) =>
        this with
        {
            Silos = [.. Silos.Where(row => row.Status != SiloStatus.Dead || row.LastUpdate >= before.UtcDateTime)],
        };

    public MembershipTableData ToData(IEnumerable<SiloRow> rows) =>
        new([.. rows.Select(row => Tuple.Create(row.ToEntry(), ETagOf(row.Changed)))], new TableVersion(Version, ETagOf(Version)));

    private static string NewId() => Guid.NewGuid().ToString("N");

    /// <summary>ETag of the table, and of the rows that this version changed.</summary>
    public static string ETagOf(int version) => version.ToString(CultureInfo.InvariantCulture);
}

/// <summary>A silo in the table. <c>Changed</c> is the version of the table that last changed the row, without heartbeats.</summary>
internal sealed record SiloRow(
    string Address,
    string Name,
    string Host,
    SiloStatus Status,
    int ProxyPort,
    DateTime Started,
    DateTime IAmAlive,
    ImmutableArray<Suspicion> Suspicions,
    string? Role,
    int UpdateZone,
    int FaultZone,
    int Changed
)
{
    /// <summary>Time of the start, the last heartbeat or the last vote against the silo, whichever is latest.</summary>
    [JsonIgnore]
    public DateTime LastUpdate => Suspicions.Select(vote => vote.At).Append(Started).Append(IAmAlive).Max();

    public static SiloRow Of(MembershipEntry entry, int changed) =>
        new(
            entry.SiloAddress.ToParsableString(),
            entry.SiloName,
            entry.HostName,
            entry.Status,
            entry.ProxyPort,
            entry.StartTime,
            entry.IAmAliveTime,
            [.. (entry.SuspectTimes ?? []).Select(vote => new Suspicion(vote.Item1.ToParsableString(), vote.Item2))],
            entry.RoleName,
            entry.UpdateZone,
            entry.FaultZone,
            changed
        );

    public MembershipEntry ToEntry() =>
        new()
        {
            SiloAddress = SiloAddress.FromParsableString(Address),
            SiloName = Name,
            HostName = Host,
            Status = Status,
            ProxyPort = ProxyPort,
            StartTime = Started,
            IAmAliveTime = IAmAlive,
            SuspectTimes = [.. Suspicions.Select(vote => Tuple.Create(SiloAddress.FromParsableString(vote.By), vote.At))],
            RoleName = Role,
            UpdateZone = UpdateZone,
            FaultZone = FaultZone,
        };
}

/// <summary>Vote of a silo that could not reach another one.</summary>
/// <param name="By">The voting silo.</param>
/// <param name="At">Time of the vote.</param>
internal sealed record Suspicion(string By, DateTime At);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    UseStringEnumConverter = true
)]
[JsonSerializable(typeof(SiloTable))]
internal sealed partial class SiloTableJson : JsonSerializerContext;
