using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Core.Catalog;
using Lattice.Node.Hosting;

namespace Lattice.Embedded.Membership;

/// <summary>Orleans' membership table as one record of the system group, so that rows and version change atomically. Immutable.</summary>
internal sealed record SiloRecord
{
    private const int KeptGenerations = 3;

    /// <summary>Key of the record.</summary>
    public static ReadOnlyMemory<byte> Key { get; } = SystemCatalog.MembershipKey.ToArray();

    /// <summary>The table before the first silo has joined.</summary>
    public static SiloRecord Empty { get; } = new();

    /// <summary>Version of the record's format.</summary>
    [JsonRequired]
    public int Format { get; init; } = 1;

    /// <summary>Version of the table. Every change increments it.</summary>
    public int Version { get; init; }

    /// <summary>
    /// Number of moves between a database and this record. The record contains the membership if the number is odd or zero.
    /// </summary>
    public int Moves { get; init; }

    /// <summary>Whether the membership was moved back to a database. The record no longer changes.</summary>
    [JsonIgnore]
    public bool HasMovedToDatabase => Moves > 0 && Moves % 2 == 0;

    public ImmutableArray<SiloRow> Silos { get; init; } = [];

    /// <summary>Decodes the record's value.</summary>
    /// <exception cref="InvalidDataException">The value was written by a newer version of Lattice.</exception>
    public static SiloRecord Decode(ReadOnlySpan<byte> value) =>
        JsonSerializer.Deserialize(value, SiloRecordJson.Default.SiloRecord) is { Format: 1 } record
            ? record
            : throw new InvalidDataException(
                "The membership table in the system group has a newer format than this version of Lattice supports. Start this "
                    + "node with the version of the other nodes."
            );

    /// <summary>Encodes the record's value.</summary>
    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, SiloRecordJson.Default.SiloRecord);

    /// <summary>Returns the row of a silo; null: there is none.</summary>
    public SiloRow? Find(SiloAddress silo) => Silos.FirstOrDefault(row => row.Is(silo));

    /// <summary>
    /// Adds a new silo and declares older instances of it dead. The latest few of them stay in the table for a while,
    /// because another silo may be about to declare them dead. Orleans would retry that forever if the row were missing.
    /// </summary>
    /// <param name="entry">The new silo.</param>
    /// <param name="above">Version that the new version must exceed.</param>
    public SiloRecord With(MembershipEntry entry, int above = 0)
    {
        int version = Math.Max(Version, above) + 1;
        IEnumerable<SiloRow> former = Silos
            .Where(row => row.IsSameSilo(entry) && row.Generation < entry.SiloAddress.Generation)
            .TakeLast(KeptGenerations)
            .Select(row => row.Status == nameof(SiloStatus.Dead) ? row : row with { Status = nameof(SiloStatus.Dead), Changed = version });
        return this with
        {
            Version = version,
            Silos = [.. Silos.Where(row => !row.IsSameSilo(entry)), .. former, SiloRow.Of(entry, version)],
        };
    }

    /// <summary>Replaces the rows by the table from a database.</summary>
    /// <param name="table">The table from the database.</param>
    /// <param name="moves">Number of moves, including this one.</param>
    public SiloRecord TakeOver(MembershipTableData table, int moves) =>
        table
            .Members.Select(member => member.Item1)
            .OrderBy(entry => entry.SiloAddress.Generation)
            .Aggregate(new SiloRecord { Version = Math.Max(Version, table.Version.Version), Moves = moves }, (record, entry) =>
                record.With(entry)
            );

    /// <summary>
    /// Removes silos that are dead, are no nodes and started before a time. Returns the same record if there are none. Those of nodes
    /// are removed when the node starts again.
    /// </summary>
    public SiloRecord WithoutDefunct(DateTime before)
    {
        ImmutableArray<SiloRow> left = Silos.RemoveAll(row =>
            !row.IsNode && row.Status == nameof(SiloStatus.Dead) && row.Started < before && row.Suspicions.All(s => s.At < before)
        );
        return left.Length == Silos.Length ? this : this with { Version = Version + 1, Silos = left };
    }

    /// <summary>Updates the row of a silo.</summary>
    public SiloRecord Update(MembershipEntry entry) =>
        this with
        {
            Version = Version + 1,
            Silos = [.. Silos.Select(row => row.Is(entry.SiloAddress) ? SiloRow.Of(entry, Version + 1) : row)],
        };

    /// <summary>Converts the record to the table that Orleans reads.</summary>
    /// <param name="now">IAmAlive time of every silo. Failures are detected by probes and by the leaders of groups, not by this
    /// time.</param>
    public MembershipTableData ToTable(DateTime now) =>
        new(
            [.. Silos.Select(row => Tuple.Create(row.ToEntry(now), row.ETag))],
            new TableVersion(Version, Version.ToString(CultureInfo.InvariantCulture))
        );
}

/// <summary>Row of a silo.</summary>
/// <param name="Address">IP address and port for other silos.</param>
/// <param name="Generation">Distinguishes the instances of a node's silo.</param>
/// <param name="Name">Name of the silo; of a node: <c>node-N</c>.</param>
/// <param name="Host">Name of the host.</param>
/// <param name="Status">Name of the <see cref="SiloStatus"/>.</param>
/// <param name="ProxyPort">Gateway port for clients.</param>
/// <param name="Started">Time of the start.</param>
/// <param name="Suspicions">Reports of silos that could not reach this one.</param>
/// <param name="Changed">Version of the table in which the row last changed.</param>
internal sealed record SiloRow(
    string Address,
    int Generation,
    string Name,
    string Host,
    string Status,
    int ProxyPort,
    DateTime Started,
    ImmutableArray<Suspicion> Suspicions,
    int Changed
)
{
    /// <summary>ETag that a change of the row must match.</summary>
    [JsonIgnore]
    public string ETag => Changed.ToString(CultureInfo.InvariantCulture);

    /// <summary>Whether the silo is a Lattice node.</summary>
    [JsonIgnore]
    public bool IsNode => NodeInfo.IsNode(Name);

    /// <summary>Creates a row from an entry of Orleans.</summary>
    public static SiloRow Of(MembershipEntry entry, int changed) =>
        new(
            entry.SiloAddress.Endpoint.ToString(),
            entry.SiloAddress.Generation,
            entry.SiloName,
            entry.HostName,
            entry.Status.ToString(),
            entry.ProxyPort,
            entry.StartTime,
            [.. (entry.SuspectTimes ?? []).Select(s => new Suspicion(s.Item1.ToParsableString(), s.Item2))],
            changed
        );

    /// <summary>Whether the row belongs to the silo.</summary>
    public bool Is(SiloAddress silo) => Generation == silo.Generation && Address == silo.Endpoint.ToString();

    /// <summary>
    /// Whether the row belongs to an instance of a silo. A node can move to another address. Other silos are only identified by their
    /// addresses, because applications may give all silos the same name.
    /// </summary>
    public bool IsSameSilo(MembershipEntry silo) =>
        IsNode || NodeInfo.IsNode(silo.SiloName) ? Name == silo.SiloName : Address == silo.SiloAddress.Endpoint.ToString();

    /// <summary>Whether both rows have the same content, regardless of their versions.</summary>
    public bool Says(SiloRow other) =>
        this with { Suspicions = [], Changed = 0 } == other with { Suspicions = [], Changed = 0 }
        && Suspicions.SequenceEqual(other.Suspicions);

    /// <summary>Converts the row to an entry of Orleans.</summary>
    public MembershipEntry ToEntry(DateTime signed) =>
        new()
        {
            SiloAddress = SiloAddress.New(IPEndPoint.Parse(Address), Generation),
            SiloName = Name,
            HostName = Host,
            Status = Enum.Parse<SiloStatus>(Status),
            ProxyPort = ProxyPort,
            StartTime = Started,
            IAmAliveTime = signed,
            SuspectTimes = [.. Suspicions.Select(s => Tuple.Create(SiloAddress.FromParsableString(s.By), s.At))],
        };
}

/// <summary>Report of a silo that could not reach another one.</summary>
/// <param name="By">The reporting silo.</param>
/// <param name="At">Time of the report.</param>
internal sealed record Suspicion(string By, DateTime At);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(SiloRecord))]
internal sealed partial class SiloRecordJson : JsonSerializerContext;
