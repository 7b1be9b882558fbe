using System.Collections.Concurrent;
using Lattice.Embedded.Membership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Lattice.Silo.Membership;

/// <summary>
/// Stores the state of Lattice's own grains in the same place as the membership table. After a move, each state is copied at its
/// next use. States that this node has used before are copied immediately, so that nodes without the database find them, too.
/// </summary>
internal sealed partial class MovableGrainStorage : IGrainStorage
{
    /// <summary>Name of the grain storage in the database.</summary>
    public const string DatabaseName = "lattice-internal-database";

    // Prefix of ETags from the database, to distinguish them from those of the system group.
    private const string DatabaseTag = "db:";

    private readonly IGrainStorage _database;
    private readonly SystemGrainStorage _cluster;
    private readonly MovableMembershipTable _table;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<(string State, GrainId Grain), Func<Task>> _used = new();

    public MovableGrainStorage(
        [FromKeyedServices(DatabaseName)] IGrainStorage database,
        SystemGrainStorage cluster,
        MovableMembershipTable table,
        ILogger<MovableGrainStorage> logger
    )
    {
        (_database, _cluster, _table, _logger) = (database, cluster, table, logger);
        table.Moved += () => _ = CopyAsync();
    }

    private bool IsInDatabase => _table.IsInUse;

    /// <inheritdoc/>
    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        _used.TryAdd((stateName, grainId), () => ReadStateAsync(stateName, grainId, new GrainState<T>()));
        bool inDatabase = IsInDatabase;
        await ReadAsync(inDatabase, stateName, grainId, grainState).ConfigureAwait(false);
        if (
            _table.HasMoved
            && !grainState.RecordExists
            && !await TryCopyAsync(inDatabase, stateName, grainId, grainState).ConfigureAwait(false)
        )
        {
            // Another node may have copied the state since it was read.
            await ReadAsync(inDatabase, stateName, grainId, grainState).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        bool inDatabase = IsInDatabase;
        if (grainState.ETag is { } etag && etag.StartsWith(DatabaseTag, StringComparison.Ordinal) != inDatabase)
        {
            // The grain read the state before the move. It is the only writer, so it can use the new ETag.
            var present = new GrainState<T>();
            await ReadStateAsync(stateName, grainId, present).ConfigureAwait(false);
            grainState.ETag = present.ETag;
        }

        await WriteAsync(inDatabase, stateName, grainId, grainState).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearAsync(IsInDatabase, stateName, grainId, grainState);

    private async Task CopyAsync()
    {
        foreach (((string state, GrainId grain), Func<Task> copy) in _used)
        {
            try
            {
                await copy().ConfigureAwait(false);
            }
            catch (Exception e)
            {
                // The state is copied at its next use.
                LogNotCopied(state, grain, e.Message);
            }
        }
    }

    /// <summary>
    /// Copies a state from its place before the move. If a cluster no longer uses its database, the database need not be
    /// available.
    /// </summary>
    private async Task<bool> TryCopyAsync<T>(bool toDatabase, string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var former = new GrainState<T>();
        try
        {
            await ReadAsync(!toDatabase, stateName, grainId, former).ConfigureAwait(false);
            if (!former.RecordExists)
            {
                return false;
            }

            (grainState.State, grainState.RecordExists) = (former.State, true);
            await WriteAsync(toDatabase, stateName, grainId, grainState).ConfigureAwait(false);
            await ClearAsync(!toDatabase, stateName, grainId, former).ConfigureAwait(false);
            return true;
        }
        catch (InconsistentStateException)
        {
            return false;
        }
        catch (Exception e)
        {
            LogNotCopied(stateName, grainId, e.Message);
            return false;
        }
    }

    private async Task ReadAsync<T>(bool inDatabase, string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        await Of(inDatabase).ReadStateAsync(stateName, grainId, grainState).ConfigureAwait(false);
        Mark(inDatabase, grainState);
    }

    private async Task WriteAsync<T>(bool inDatabase, string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        grainState.ETag = Unmarked(grainState.ETag);
        try
        {
            await Of(inDatabase).WriteStateAsync(stateName, grainId, grainState).ConfigureAwait(false);
        }
        finally
        {
            Mark(inDatabase, grainState);
        }
    }

    private async Task ClearAsync<T>(bool inDatabase, string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        grainState.ETag = Unmarked(grainState.ETag);
        try
        {
            await Of(inDatabase).ClearStateAsync(stateName, grainId, grainState).ConfigureAwait(false);
        }
        finally
        {
            Mark(inDatabase, grainState);
        }
    }

    private IGrainStorage Of(bool inDatabase) => inDatabase ? _database : _cluster;

    private static void Mark<T>(bool inDatabase, IGrainState<T> grainState) =>
        grainState.ETag = inDatabase && grainState.ETag is { } etag ? DatabaseTag + etag : grainState.ETag;

    private static string? Unmarked(string? etag) =>
        etag is not null && etag.StartsWith(DatabaseTag, StringComparison.Ordinal) ? etag[DatabaseTag.Length..] : etag;

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "'{State}' of the grain {Grain} could not be copied after the move of the membership: {Reason}"
    )]
    private partial void LogNotCopied(string state, GrainId grain, string reason);
}
