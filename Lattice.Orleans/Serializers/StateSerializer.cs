using System.Collections.Concurrent;
using Lattice.Orleans.Classes;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Lattice.Orleans.Serializers;

/// <summary>
/// Serializes the states and events of one provider, and checks that they come back as they were. Its synchronous methods are for values
/// that this silo has just written. A stored value may be of a version that the silo has yet to look up.
/// </summary>
internal sealed class StateSerializer : IGrainStorageSerializer
{
    private readonly StateFormat _format;
    private readonly ClassRegistry _classes;
    private readonly bool _allowsLoss;
    private readonly SiloWarnings _warnings;
    private readonly TimeProvider _time;
    private readonly ConcurrentDictionary<(Type Type, bool IsRead), CheckSchedule> _schedules = new();

    /// <param name="services">Services of the silo.</param>
    /// <param name="options">Name the provider's cluster.</param>
    /// <param name="configured">The serializer in the provider's options.</param>
    /// <param name="allowsLoss">Whether a state is stored although a value does not come back.</param>
    public StateSerializer(IServiceProvider services, LatticeProviderOptions options, IGrainStorageSerializer configured, bool allowsLoss)
    {
        _format = new StateFormat(services.GetRequiredService<DefaultSerializer>(), configured);
        _classes = services.GetRequiredService<ClassRegistries>().Of(options);
        (_allowsLoss, _warnings, _time) = (allowsLoss, services.GetRequiredService<SiloWarnings>(), ProviderClock.Of(services));
    }

    /// <summary>Serializes without a check, for callers that read the result back themselves.</summary>
    public BinaryData Serialize<T>(T? input) => Write(input).Bytes;

    /// <inheritdoc cref="Serialize"/>
    public WrittenState Write<T>(T state) => _format.Write(state, _classes.History, before: null);

    public T Deserialize<T>(BinaryData input) => _format.Read<T>(input, _classes.History, new ReadFindings());

    /// <summary>Reads a stored state that is not written again.</summary>
    public async ValueTask<T> ReadAsync<T>(BinaryData input, CancellationToken cancellation) =>
        (await ReadWithFindingsAsync<T>(input, cancellation).ConfigureAwait(false)).State;

    /// <summary>Reads the stored state of a grain. Its next write needs <c>Kept</c>.</summary>
    public async ValueTask<(T State, StateObjects? Kept)> LoadAsync<T>(BinaryData input, CancellationToken cancellation)
    {
        (T state, ReadFindings findings) = await ReadWithFindingsAsync<T>(input, cancellation).ConfigureAwait(false);
        if (!_format.IsDefault)
        {
            WarnOfDroppedMembers<T>(input);
            return (state, null);
        }

        return findings.HasValuesToKeep ? _format.ReadKeeping<T>(input, _classes.History) : (state, null);
    }

    /// <summary>Serializes a state that is to be stored, and reads it back unless that is certain to give the same.</summary>
    /// <param name="state">The state.</param>
    /// <param name="grain">Its grain.</param>
    /// <param name="before">What its last read or write has kept.</param>
    /// <param name="buffer">May hold the result; null if the result has to outlive it.</param>
    /// <exception cref="InvalidOperationException">It must not be stored.</exception>
    public WrittenState WriteChecked<T>(T state, GrainId grain, StateObjects? before = null, JsonOutput? buffer = null)
    {
        WrittenState written = _format.Write(state, _classes.History, before, buffer);
        CheckSchedule schedule = ScheduleOf<T>(isRead: false);
        if (written.IsDoubtful || schedule.IsDue)
        {
            long began = _time.GetTimestamp();
            RequireSame(state, ReadBack<T>(written.Bytes), grain);
            schedule.NotePassed(began);
        }

        return written;
    }

    /// <inheritdoc cref="ClassRegistry.RequireRegisteredAsync"/>
    public ValueTask RequireRegisteredAsync(IReadOnlyCollection<TypeShape> classes, CancellationToken cancellation) =>
        _classes.RequireRegisteredAsync(classes, cancellation);

    /// <exception cref="InvalidOperationException">The state must not be stored.</exception>
    public T ReadBack<T>(BinaryData bytes)
    {
        try
        {
            return Deserialize<T>(bytes);
        }
        catch (Exception e) when (e is not UndeclaredChangeException)
        {
            Count<T>(isRejected: true);
            throw new InvalidOperationException(
                $"The state type {typeof(T)} could not be read again, so nothing was written. Add [GenerateSerializer] to it and to the "
                    + $"types in it, or set another GrainStorageSerializer. {e.Message}",
                e
            );
        }
    }

    /// <exception cref="InvalidOperationException">The state must not be stored.</exception>
    public void RequireSame<T>(T written, T read, GrainId grain)
    {
        if (StateComparison.Find(written, read) is not { } difference)
        {
            return;
        }

        Count<T>(isRejected: !_allowsLoss);
        string loss = $"{_format.Name} does not give {difference.Member} of the grain {grain} back as it is";
        string remedy = (difference.IsUnstored, _format.IsDefault) switch
        {
            (IsUnstored: true, _) => "To store it, give it an [Id]. If it need not be stored, as a cache, mark it with [NonSerialized]",
            (_, IsDefault: true) =>
                "Give the member an [Id] and a type that has [GenerateSerializer] or a JSON converter, or mark it with [JsonIgnore]",
            _ => "Change the member, mark it with [JsonIgnore], or use the default serializer, which stores states exactly",
        };
        if (!_allowsLoss)
        {
            throw new InvalidOperationException($"{loss}, so nothing was written. {remedy}.");
        }

        _warnings.Add(
            $"write of {difference.Member}",
            $"{loss}. Because of AllowLossyWrites, such writes are stored with that loss, and not logged again. {remedy}",
            LogLevel.Error
        );
    }

    private async ValueTask<(T State, ReadFindings Findings)> ReadWithFindingsAsync<T>(BinaryData input, CancellationToken cancellation)
    {
        await _classes.RequireLoadedAsync(cancellation).ConfigureAwait(false);
        var findings = new ReadFindings();
        try
        {
            T state = _format.Read<T>(input, _classes.History, findings);
            if (!_classes.MayExplain(findings.Strangers))
            {
                return (state, findings);
            }
        }
        catch (Exception) when (_classes.MayExplain(findings.Strangers))
        {
            // A later version may have declared it.
        }

        await _classes.ExplainAsync(findings.Strangers!, cancellation).ConfigureAwait(false);
        findings = new ReadFindings();
        return (_format.Read<T>(input, _classes.History, findings), findings);
    }

    /// <summary>Only the default serializer can keep such values.</summary>
    private void WarnOfDroppedMembers<T>(BinaryData input)
    {
        CheckSchedule schedule = ScheduleOf<T>(isRead: true);
        if (!schedule.IsDue)
        {
            return;
        }

        long began = _time.GetTimestamp();
        foreach (string member in _format.FindUnread<T>(input, _classes.History))
        {
            _warnings.Add(
                $"read of {member}",
                $"A stored state has a value for {member}, but its class has no such member, so {_format.Name} drops the value. That is "
                    + "right if the member was removed. If it is new or was renamed, stop this version. The default serializer "
                    + "keeps such values"
            );
        }

        schedule.NotePassed(began);
    }

    private CheckSchedule ScheduleOf<T>(bool isRead) =>
        _schedules.GetOrAdd((typeof(T), isRead), static (_, self) => new CheckSchedule(self._format.IsDefault, self._time), this);

    private void Count<T>(bool isRejected)
    {
        ProviderMetrics.CountLossyWrite(typeof(T), isRejected);
        if (isRejected)
        {
            ScheduleOf<T>(isRead: false).NoteFailed();
        }
    }
}
