using System.Data.Common;
using System.Globalization;
using Lattice.Client;
using Lattice.Client.Core.Applications;

namespace Lattice.Cli.Mirror;

/// <summary>The row of <c>mirror_status</c>. Its times are by the clock of the database.</summary>
/// <param name="Format">Version of the tables.</param>
/// <param name="Cluster">Id of the cluster whose records the tables have.</param>
/// <param name="Position">Where the changes continue; null if the tables have to be copied.</param>
/// <param name="VerifiedAt">When the last complete verification began.</param>
/// <param name="RequestedAt">When <c>mirror verify</c> has last asked for one.</param>
/// <param name="Difference">The key of a row that the last verification has repaired.</param>
/// <param name="Now">When the row was read.</param>
/// <param name="Heartbeat">The figures for the cluster.</param>
internal sealed record MirrorStatus(
    int Format,
    string Cluster,
    WatchToken? Position,
    DateTime? VerifiedAt,
    DateTime? RequestedAt,
    byte[]? Difference,
    DateTime Now,
    MirrorHeartbeat Heartbeat
);

/// <summary>Reads and changes the row of <c>mirror_status</c>. The position changes in one transaction with the rows.</summary>
internal sealed class StatusRow(MirrorDatabase database)
{
    private const int Format = 1;
    private const string Relation = "mirror_status";

    private const string Fields = """
        format, cluster, position, verified_at, verify_requested_at, different_key, clock_timestamp(), source, copying,
        extract(epoch from clock_timestamp() - coalesce(complete_until, created_at))::float8,
        extract(epoch from clock_timestamp() - matched_at)::float8, differences, kept_as_bytes
        """;

    private readonly string _table = database.Quote(Relation);

    // As this session has last read or written it.
    private string? _position;

    public Task<bool> ExistsAsync() => database.HasAsync(Relation);

    /// <summary>Creates the schema and the row, unless they exist.</summary>
    public async Task CreateAsync(IMirrorSource source, ulong cluster)
    {
        // 'create schema if not exists' would need the right to create one.
        if (await database.ReadOneAsync<bool>("select to_regnamespace($1) is null", $"\"{database.Schema}\""))
        {
            await database.ExecuteAsync($"create schema \"{database.Schema}\"");
        }

        await database.ExecuteAsync(
            $"""
            create table if not exists {_table} (
                source text not null, complete_until timestamptz, copying boolean not null default true,
                verified_at timestamptz, matched_at timestamptz, differences bigint not null default 0, different_key bytea,
                kept_as_bytes bigint not null default 0, cluster text not null, created_at timestamptz not null default now(),
                verify_requested_at timestamptz, new_differences bigint not null default 0, position text, format integer not null)
            """
        );
        await database.ExecuteAsync(
            $"insert into {_table} (source, cluster, format) select $1, $2, $3 where not exists (select from {_table})",
            Jsonb.Text(source.Name)!,
            TextOf(cluster),
            Format
        );
    }

    /// <summary>Otherwise a mistaken argument would replace all rows.</summary>
    /// <exception cref="CommandFailedException">The schema has another mirror.</exception>
    public async Task<MirrorStatus> RequireSameAsync(IMirrorSource source, ulong cluster)
    {
        MirrorStatus status = await ReadOneAsync($"select {Fields} from {_table}");
        _position = status.Position?.ToString();
        string? other =
            status.Format > Format ? "a mirror of a later version of Lattice"
            : status.Heartbeat.Source != Jsonb.Text(source.Name) ? $"the mirror of the {status.Heartbeat.Source}"
            : status.Cluster != TextOf(cluster) ? $"the mirror of another cluster ({status.Cluster})"
            : null;
        return other is null
            ? status
            : throw new CommandFailedException(
                ExitCodes.Negative,
                $"The schema '{database.Schema}' has {other}. Nothing was changed. Choose another one with --schema, or drop that schema."
            );
    }

    public Task<MirrorStatus> BeginCopyAsync()
    {
        _position = null;
        return UpdateAsync("copying = true, position = null");
    }

    /// <param name="position">Where the changes continue.</param>
    /// <param name="lag">The tables have all writes that are older. Null: that time is unchanged.</param>
    /// <exception cref="InvalidDataException">The tables are no longer those that this session has written.</exception>
    public async Task<MirrorStatus> AdvanceAsync(WatchToken position, TimeSpan? lag)
    {
        if ((await ReadOneAsync($"select {Fields} from {_table} for update")).Position?.ToString() != _position)
        {
            throw new InvalidDataException($"The position in {_table} has changed, as after a restore. The mirror continues from there.");
        }

        _position = position.ToString();
        return await (
            lag is { } known
                ? UpdateAsync("copying = false, position = $1, complete_until = clock_timestamp() - $2", _position, known)
                : UpdateAsync("position = $1", _position)
        );
    }

    public Task<MirrorStatus> SetKeptAsBytesAsync(long rows) => UpdateAsync("kept_as_bytes = $1", rows);

    public Task<MirrorStatus> RequestVerificationAsync() => UpdateAsync("verify_requested_at = clock_timestamp()");

    /// <summary>They count for the next verification that ends, also if the one that has found them does not.</summary>
    public Task<MirrorStatus> AddDifferencesAsync(ChangedRows repaired) =>
        UpdateAsync("new_differences = new_differences + $1, different_key = $2", repaired.Count, repaired.Key!);

    public Task<MirrorStatus> EndVerificationAsync(DateTime began) =>
        UpdateAsync(
            """
            verified_at = $1, differences = new_differences, new_differences = 0,
            matched_at = case when new_differences = 0 then $1 else matched_at end,
            different_key = case when new_differences > 0 then different_key end
            """,
            began
        );

    private static string TextOf(ulong cluster) => cluster.ToString("x16", CultureInfo.InvariantCulture);

    private static MirrorStatus Decode(DbDataReader row) =>
        new(
            row.GetInt32(0),
            row.GetString(1),
            WatchToken.TryParse(row.GetValue(2) as string, out WatchToken? position) ? position : null,
            row.GetValue(3) as DateTime?,
            row.GetValue(4) as DateTime?,
            row.GetValue(5) as byte[],
            row.GetDateTime(6),
            new MirrorHeartbeat(
                row.GetString(7),
                row.GetBoolean(8),
                row.GetDouble(9),
                row.GetValue(10) as double?,
                row.GetInt64(11),
                row.GetInt64(12)
            )
        );

    private Task<MirrorStatus> UpdateAsync(string assignments, params object[] parameters) =>
        ReadOneAsync($"update {_table} set {assignments} returning {Fields}", parameters);

    private async Task<MirrorStatus> ReadOneAsync(string sql, params object[] parameters) =>
        await database.ReadAsync(sql, Decode, parameters) is [var status, ..]
            ? status
            : throw new InvalidDataException($"The row of {_table} was deleted.");
}
