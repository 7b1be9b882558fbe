using System.Collections.Concurrent;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Lattice.Orleans.Storage;

/// <summary>
/// Stores each grain state in a record, <c>SERVICE/state/STATE/GRAIN</c>, with the value of <see cref="StateValue"/>. The record's
/// revision is the ETag. A state of more than 1 MB has further records (<see cref="StateParts"/>).
/// </summary>
internal sealed partial class LatticeGrainStorage(
    LatticeGrainStorageOptions options,
    ProviderClients clients,
    IOptions<ClusterOptions> cluster,
    IActivatorProvider activators,
    IServiceProvider services,
    ILogger<LatticeGrainStorage> logger
) : IGrainStorage
{
    private readonly byte[] _prefix = RecordKey.Prefix(cluster.Value.ServiceId, "state");
    private readonly StateParts _parts = new(RecordKey.Prefix(cluster.Value.ServiceId, "state-parts"));
    private readonly UnconfirmedWrites _unconfirmed = new();
    private readonly ConcurrentDictionary<Type, bool> _readable = new();
    private readonly IGrainStorage? _former = options.MoveFrom is { } name ? services.GetRequiredKeyedService<IGrainStorage>(name) : null;

    /// <inheritdoc/>
    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        (LatticeRecord? record, ReadOnlyMemory<byte>? stored) = await _parts
            .ReadAsync(lattice, KeyOf(stateName, grainId), cancellationToken)
            .ConfigureAwait(false);
        if (
            record is null
            && _former is not null
            && await TryMoveAsync(stateName, grainId, grainState, cancellationToken).ConfigureAwait(false)
        )
        {
            return;
        }

        grainState.State = stored is { } state ? options.GrainStorageSerializer.Deserialize<T>(new BinaryData(state)) : NewState<T>();
        grainState.ETag = StateETag.Of(record).ToString();
        grainState.RecordExists = stored is not null;
    }

    /// <inheritdoc/>
    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        BinaryData state = options.GrainStorageSerializer.Serialize(grainState.State);
        CheckReadable<T>(state);
        (IReadOnlyList<Operation> writes, int parts) = _parts.Write(KeyOf(stateName, grainId), state.ToMemory());
        ulong revision;
        try
        {
            revision = await WriteAsync(stateName, grainId, grainState, writes, cancellationToken).ConfigureAwait(false);
        }
        catch (LatticeRequestException e) when (state.ToMemory().Length > StateParts.MaxBytes)
        {
            throw new LatticeRequestException(
                e.Reason,
                $"The state '{stateName}' of the grain {grainId} has {state.ToMemory().Length} bytes and was not stored. "
                    + $"By default, a state can have 4 MB. {e.Message}"
            );
        }

        grainState.ETag = new StateETag(revision, parts).ToString();
        grainState.RecordExists = true;
    }

    /// <inheritdoc/>
    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        byte[] key = KeyOf(stateName, grainId);

        // Without a record, the state would be read from the former storage again.
        bool deletes = grainState.ETag is null || (options.DeleteStateOnClear && _former is null);
        Operation clear = deletes ? Operation.Delete(key) : Operation.Put(key, StateValue.Cleared());
        ulong revision = await WriteAsync(stateName, grainId, grainState, [clear], cancellationToken).ConfigureAwait(false);
        grainState.ETag = deletes ? null : new StateETag(revision, Parts: 0).ToString();
        grainState.State = NewState<T>();
        grainState.RecordExists = false;
    }

    // Overloads without cancellation.
    Task IGrainStorage.ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadStateAsync(stateName, grainId, grainState, CancellationToken.None);

    Task IGrainStorage.WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        WriteStateAsync(stateName, grainId, grainState, CancellationToken.None);

    Task IGrainStorage.ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearStateAsync(stateName, grainId, grainState, CancellationToken.None);

    /// <summary>Copies a state from the former storage.</summary>
    /// <returns>Whether the state exists there.</returns>
    private async Task<bool> TryMoveAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellation)
    {
        await _former!.ReadStateAsync(stateName, grainId, grainState, cancellation).ConfigureAwait(false);
        grainState.ETag = null;
        if (!grainState.RecordExists)
        {
            return false;
        }

        try
        {
            await WriteStateAsync(stateName, grainId, grainState, cancellation).ConfigureAwait(false);
        }
        catch (InconsistentStateException)
        {
            // Another activation was faster.
            await ReadStateAsync(stateName, grainId, grainState, cancellation).ConfigureAwait(false);
        }

        return true;
    }

    private byte[] KeyOf(string stateName, GrainId grainId) => RecordKey.Of(_prefix, grainId, stateName);

    /// <summary>
    /// Reads the first written state of each type. Orleans' JSON serializer writes types that it refuses to read, which would be noticed
    /// only after a restart.
    /// </summary>
    private void CheckReadable<T>(BinaryData state)
    {
        if (_readable.ContainsKey(typeof(T)))
        {
            return;
        }

        try
        {
            options.GrainStorageSerializer.Deserialize<T>(state);
            _readable.TryAdd(typeof(T), true);
        }
        catch (Exception e)
        {
            throw new InvalidOperationException(
                $"The state type {typeof(T)} could not be read again, so nothing was written. Add [GenerateSerializer] to it and to the "
                    + $"types in it, or set another GrainStorageSerializer. {e.Message}",
                e
            );
        }
    }

    private T NewState<T>() => activators.GetActivator<T>().Create();

    /// <summary>Writes the state's records if the first one is as the grain knows it.</summary>
    /// <returns>The new revision.</returns>
    /// <exception cref="InconsistentStateException">Another activation has changed the record.</exception>
    private async Task<ulong> WriteAsync<T>(
        string stateName,
        GrainId grainId,
        IGrainState<T> state,
        IReadOnlyList<Operation> writes,
        CancellationToken cancellation
    )
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        Operation write = writes[0];
        var known = StateETag.Parse(state.ETag);
        while (true)
        {
            Condition unchanged = known.Matches(write.Key);
            IEnumerable<Operation> deletes = Enumerable
                .Range(writes.Count, Math.Max(0, known.Parts + 1 - writes.Count))
                .Select(part => Operation.Delete(_parts.KeyOf(write.Key.ToArray(), part)));
            CommandResult result;
            try
            {
                result = await lattice.ExecuteAsync(new Command([unchanged], [.. writes, .. deletes]), cancellation).ConfigureAwait(false);
            }
            catch (Exception e) when (UnconfirmedWrites.IsUnconfirmed(e))
            {
                _unconfirmed.Add(state, write);
                LogUnconfirmed(stateName, grainId, e.Message);
                throw;
            }

            if (result.Status == CommandStatus.Done)
            {
                // Earlier writes can no longer be applied, unless the record did not exist and still does not.
                if (write.Kind == OperationKind.Put || unchanged.Kind == ConditionKind.RevisionEquals)
                {
                    _unconfirmed.Clear(state);
                }

                return result.Revision;
            }

            LatticeRecord? present = result.Records[0];
            if (!_unconfirmed.Explain(state, present))
            {
                throw new InconsistentStateException(
                    $"The state '{stateName}' of the grain {grainId} was changed by another activation. Nothing was written.",
                    StateETag.Of(present).ToString(),
                    state.ETag
                );
            }

            LogExplained(stateName, grainId);
            known = StateETag.Of(present);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The outcome of a write to the state '{State}' of the grain {Grain} is unknown. The grain can repeat it. {Reason}"
    )]
    private partial void LogUnconfirmed(string state, GrainId grain, string reason);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "An earlier write to the state '{State}' of the grain {Grain} was applied after all. The next write replaces it"
    )]
    private partial void LogExplained(string state, GrainId grain);
}
