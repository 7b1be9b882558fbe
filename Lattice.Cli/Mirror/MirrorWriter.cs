using System.Diagnostics;
using Lattice.Client;
using Lattice.Client.Core.Commits;
using Lattice.Grains.Requests;
using Npgsql;

namespace Lattice.Cli.Mirror;

/// <summary>
/// The work of the session that has the lock (<c>docs/internals/mirror.md</c>). It applies the cluster's changes, copies the tables if it
/// has no position, and verifies them between the changes. Any failure ends the session.
/// </summary>
internal sealed class MirrorWriter(
    LatticeClient client,
    IMirrorSource source,
    MirrorDatabase database,
    MirrorLog log,
    CancellationToken cancellation
)
{
    // A verification that no command waits for takes a tenth of the time.
    private const int PausePerStep = 9;
    private const int RecordsPerCopyStep = 5000;

    // The changes wait during a step.
    private const int RecordsPerVerificationStep = 1000;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IdleStatusInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CountInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan VerificationInterval = TimeSpan.FromHours(1);

    private readonly StatusRow _row = new(database);
    private readonly MirrorSchema _schema = new(database);
    private readonly Stopwatch _sinceAdvance = new();
    private readonly Stopwatch _sinceCount = new();
    private MirrorStatus _status = null!;
    private Verification? _verification;

    // The tables may have been changed while no mirror ran.
    private bool _hasVerified;

    private RowWriter Rows => new(source, _schema, cancellation);

    /// <summary>Runs until the status meets a condition, and returns that status.</summary>
    public async Task<MirrorStatus> RunAsync(Func<MirrorStatus, bool> isDone)
    {
        await OpenAsync();
        while (!isDone(_status))
        {
            bool hasMoreWork = await StepAsync();
            if (!_sinceCount.IsRunning || _sinceCount.Elapsed > CountInterval)
            {
                await CountKeptAsBytesAsync();
            }

            log.Note(_status);
            await Task.Delay(hasMoreWork ? TimeSpan.Zero : Pause, cancellation);
        }

        return _status;
    }

    private async Task OpenAsync()
    {
        ulong cluster = (await client.GetTopologyAsync(cancellation)).ClusterId;
        await using NpgsqlTransaction transaction = await database.BeginAsync();
        await _row.CreateAsync(source, cluster);
        _status = await _row.RequireSameAsync(source, cluster);
        if (!await _schema.OpenAsync(source) || _status.Position?.Covers(ChangeBatch.RangeOf(source)) != true)
        {
            _status = await _row.BeginCopyAsync();
        }

        await transaction.CommitAsync(cancellation);
    }

    /// <summary>Returns whether the next step is due at once.</summary>
    private async Task<bool> StepAsync()
    {
        if (_status.Position is null)
        {
            await CopyAsync();
            return true;
        }

        try
        {
            return FindDueVerification() is { } verification ? await VerifyAsync(verification) : !(await FollowAsync()).HasCaughtUp;
        }
        catch (LatticeWatchExpiredException)
        {
            log.Write(
                "The cluster no longer has the changes after the mirror's position, or was restored. The tables are compared with it."
            );
            (_status, _verification) = (await _row.BeginCopyAsync(), null);
            return true;
        }
    }

    private async Task<ChangeBatch> FollowAsync()
    {
        long began = Stopwatch.GetTimestamp();
        ChangeBatch batch = await ChangeBatch.ReadAsync(client, source, _status.Position!, cancellation);
        if (batch is { IsEmpty: true, HasCaughtUp: true } && _sinceAdvance.IsRunning && _sinceAdvance.Elapsed < IdleStatusInterval)
        {
            _status = _status with { Position = batch.End };
            return batch;
        }

        await using NpgsqlTransaction transaction = await database.BeginAsync();
        await Rows.ApplyAsync(batch);
        _status = await _row.AdvanceAsync(batch.End, batch.HasCaughtUp ? Stopwatch.GetElapsedTime(began) : null);
        await transaction.CommitAsync(cancellation);
        _sinceAdvance.Restart();
        return batch;
    }

    /// <summary>It is one transaction, so reports see the former rows until the tables are complete.</summary>
    private async Task CopyAsync()
    {
        log.Note(_status);
        WatchToken position = await client.GetWatchTokenAsync(ChangeBatch.RangeOf(source), cancellation);
        await _row.RequireSameAsync(source, position.Cluster);
        await using NpgsqlTransaction transaction = await database.BeginAsync();
        ChangedRows written = default;
        long began = 0;
        for (var scan = new ChunkScan(client, source, RecordsPerCopyStep); !scan.HasEnded; log.NoteCopying())
        {
            (Chunk chunk, byte[][] newer) = await ReadNextAsync(scan, ApplyChangesAsync);
            written += await Rows.CompareAsync(chunk, newer, trustsRevisions: true);
        }

        // A record that has changed while its parts were read comes with these changes.
        while (!(await ApplyChangesAsync()).HasCaughtUp)
        {
            log.NoteCopying();
        }

        _status = await _row.AdvanceAsync(position, Stopwatch.GetElapsedTime(began));
        await transaction.CommitAsync(cancellation);
        _sinceCount.Reset();
        log.Write($"The tables are complete. Rows that the copy has written or deleted: {written.Count}.");

        async Task<ChangeBatch> ApplyChangesAsync()
        {
            began = Stopwatch.GetTimestamp();
            ChangeBatch batch = await ChangeBatch.ReadAsync(client, source, position, cancellation);
            await Rows.ApplyAsync(batch);
            position = batch.End;
            return batch;
        }
    }

    private Verification? FindDueVerification()
    {
        DateTime last = _verification?.Began ?? _status.VerifiedAt ?? DateTime.MinValue;
        bool isDue = !_hasVerified || (_status.Now - last).Duration() > VerificationInterval;
        if (_status.RequestedAt > last || (_verification is null && isDue))
        {
            _hasVerified = true;
            _verification = new Verification(new ChunkScan(client, source, RecordsPerVerificationStep), _status.Now);
        }

        return _verification?.NextStep <= Stopwatch.GetTimestamp() ? _verification : null;
    }

    private async Task<bool> VerifyAsync(Verification verification)
    {
        long began = Stopwatch.GetTimestamp();
        (Chunk chunk, byte[][] newer) = await ReadNextAsync(verification.Scan, FollowAsync);
        await using NpgsqlTransaction transaction = await database.BeginAsync();
        ChangedRows repaired = await Rows.CompareAsync(chunk, newer, trustsRevisions: false);
        if (repaired.Count > 0)
        {
            _status = await _row.AddDifferencesAsync(repaired);
        }

        if (verification.Scan.HasEnded)
        {
            await _schema.CreateMissingViewsAsync();
            await CountKeptAsBytesAsync();
            (_status, _verification) = (await _row.EndVerificationAsync(verification.Began), null);
        }

        await transaction.CommitAsync(cancellation);
        log.NoteRepairs(repaired);
        bool isAwaited = _status.RequestedAt > (_status.VerifiedAt ?? DateTime.MinValue);
        long now = Stopwatch.GetTimestamp();
        verification.NextStep = isAwaited ? now : now + (PausePerStep * (now - began));
        return true;
    }

    /// <summary>
    /// Reads a chunk, and then applies all changes up to now. A record of the chunk that none of them has touched is therefore the one that
    /// its rows have to show at this position.
    /// </summary>
    private async Task<(Chunk Chunk, byte[][] Newer)> ReadNextAsync(ChunkScan scan, Func<Task<ChangeBatch>> applyChanges)
    {
        Chunk chunk = await scan.ReadAsync(cancellation);
        Dictionary<ReadOnlyMemory<byte>, LatticeRecord> records = chunk.Records.ToDictionary(
            found => found.Key,
            found => found.Record,
            KeyComparer.Instance
        );
        var newer = new HashSet<ReadOnlyMemory<byte>>(KeyComparer.Instance);
        ChangeBatch batch;
        do
        {
            batch = await applyChanges();
            newer.UnionWith(batch.Records.Keys.Where(key => chunk.Range.Contains(key.Span)));

            // A new expiry alone creates no row, so its record stays in the chunk.
            foreach ((ReadOnlyMemory<byte> key, DateTimeOffset? expiry) in batch.Expiries.Where(change => records.ContainsKey(change.Key)))
            {
                records[key] = records[key] with { ExpiresAt = expiry };
            }
        } while (!batch.HasCaughtUp);

        IEnumerable<ScannedRecord> untouched = records
            .Where(found => !newer.Contains(found.Key))
            .Select(found => new ScannedRecord(found.Key, found.Value));
        return (chunk with { Records = [.. untouched] }, [.. newer.Select(key => key.ToArray())]);
    }

    private async Task CountKeptAsBytesAsync()
    {
        long rows = 0;
        foreach (MirrorTable table in _schema.Tables)
        {
            rows += await table.CountKeptAsBytesAsync();
        }

        _status = await _row.SetKeptAsBytesAsync(rows);
        _sinceCount.Restart();
    }

    /// <param name="Scan">Has the next records.</param>
    /// <param name="Began">By the clock of the database.</param>
    private sealed record Verification(ChunkScan Scan, DateTime Began)
    {
        public long NextStep { get; set; }
    }
}
