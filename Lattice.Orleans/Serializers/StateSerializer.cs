using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Newtonsoft.Json;
using Orleans.Storage;

namespace Lattice.Orleans.Serializers;

/// <summary>Serializes the states and events of one provider, and checks that they come back as they were.</summary>
internal sealed class StateSerializer : IGrainStorageSerializer
{
    private readonly IGrainStorageSerializer _configured;
    private readonly ExactJson _exact;
    private readonly bool _isDefault;
    private readonly bool _allowsLoss;
    private readonly SiloWarnings _warnings;
    private readonly ConcurrentDictionary<Type, CheckSchedule> _schedules = new();
    private readonly ConcurrentDictionary<Type, CheckSchedule> _readSchedules = new();

    /// <param name="services">Services of the silo.</param>
    /// <param name="configured">The serializer in the provider's options.</param>
    /// <param name="allowsLoss">Whether a state is stored although a member with <c>[Id]</c> does not come back.</param>
    public StateSerializer(IServiceProvider services, IGrainStorageSerializer configured, bool allowsLoss)
    {
        DefaultSerializer standard = services.GetRequiredService<DefaultSerializer>();
        (_configured, _allowsLoss) = (configured, allowsLoss);
        (_exact, _isDefault) = (standard.Exact, standard.Replaces(configured));
        _warnings = services.GetRequiredService<SiloWarnings>();
    }

    /// <summary>Serializes without a check, for callers that read the result back themselves.</summary>
    public BinaryData Serialize<T>(T? input) => Serialize(input, out _);

    /// <summary>Reads a stored state. If the <see cref="CheckSchedule"/> says so, it warns of values that the class drops.</summary>
    public T Deserialize<T>(BinaryData input)
    {
        T state = Read<T>(input);
        CheckSchedule schedule = _readSchedules.GetOrAdd(typeof(T), static _ => new CheckSchedule());
        if (schedule.IsDue)
        {
            long began = Stopwatch.GetTimestamp();
            WarnOfDroppedMember<T>(input);
            schedule.NotePassed(began);
        }

        return state;
    }

    /// <summary>Serializes a state that is to be stored, and reads it back if the <see cref="CheckSchedule"/> says so.</summary>
    /// <exception cref="InvalidOperationException">It must not be stored.</exception>
    public BinaryData SerializeChecked<T>(T state, GrainId grain)
    {
        BinaryData bytes = Serialize(state, out bool isDoubtful);
        CheckSchedule schedule = ScheduleOf<T>();
        if (isDoubtful || schedule.IsDue)
        {
            long began = Stopwatch.GetTimestamp();
            RequireSame(state, ReadBack<T>(bytes), grain);
            schedule.NotePassed(began);
        }

        return bytes;
    }

    /// <exception cref="InvalidOperationException">The state must not be stored.</exception>
    public T ReadBack<T>(BinaryData bytes)
    {
        try
        {
            return Read<T>(bytes);
        }
        catch (Exception e)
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

        bool isRejected = difference.HasId && !_allowsLoss;
        Count<T>(isRejected);
        string serializer = _isDefault ? "The default serializer" : _configured.GetType().Name;
        string remedy = _isDefault
            ? "Give the member a type that has [GenerateSerializer] or a JSON converter"
            : "Change the member, or use the default serializer, which stores states exactly";
        _warnings.Add(
            $"write of {difference.Member}",
            $"{serializer} does not give {difference.Member} of the grain {grain} back as it is. Such writes are "
                + $"{(isRejected ? "rejected" : "stored with that loss")}, and not logged again. {remedy}",
            difference.HasId ? LogLevel.Error : LogLevel.Warning
        );
        if (isRejected)
        {
            throw new InvalidOperationException(
                $"{serializer} does not give {difference.Member} of the grain {grain} back as it is, so nothing was written. {remedy}. "
                    + "To accept the loss, set the provider's option AllowLossyWrites."
            );
        }
    }

    /// <summary>Reads the exact format whatever serializer is configured, because an application may have chosen one later.</summary>
    private T Read<T>(BinaryData input)
    {
        if (ExactJson.IsExact(input))
        {
            return _exact.Deserialize<T>(input, _configured);
        }

        // This is also the exact format of an ImmutableArray that was never set, which Orleans' serializer cannot read.
        if (_isDefault && input.ToMemory().Span.SequenceEqual("null"u8))
        {
            return default!;
        }

        try
        {
            return _configured.Deserialize<T>(input)!;
        }
        catch (JsonSerializationException) when (_isDefault)
        {
            if (_exact.TryUpdateTypeNames<T>(input) is not { } updated)
            {
                throw;
            }

            return _configured.Deserialize<T>(updated)!;
        }
        catch (InvalidOperationException) when (FormerSubscriptions.Include<T>(input))
        {
            return FormerSubscriptions.Read<T>(input, _configured);
        }
    }

    private void WarnOfDroppedMember<T>(BinaryData input)
    {
        if (FindDroppedMember<T>(input) is { } path)
        {
            _warnings.Add(
                $"read of {typeof(T)}{path}",
                $"A stored state has a value for {typeof(T).Name}{path}, but its class has no such member, so the value is dropped. "
                    + "That is right if the member was removed. If it was renamed, roll back, and keep its stored name with an attribute"
            );
        }
    }

    private string? FindDroppedMember<T>(BinaryData input)
    {
        try
        {
            var stored = JsonElement.Parse(input.ToMemory().Span, ExactJson.Limits);
            return DroppedMembers.Find(stored, JsonElement.Parse(Rewrite<T>(input).ToMemory().Span, ExactJson.Limits));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The format is no JSON, or the state cannot be serialized. A write of it then fails with the reason, and drops nothing.
            return null;
        }
    }

    /// <summary>Serializes a copy in the stored format. The application's callbacks must not change the grain's state.</summary>
    private BinaryData Rewrite<T>(BinaryData input)
    {
        T copy = Read<T>(input);
        if (!ExactJson.IsExact(input))
        {
            return _configured.Serialize(copy);
        }

        return !_isDefault && OrleansData.Includes<T>() ? _exact.SerializeAround(copy, _configured) : _exact.Serialize(copy, out _);
    }

    private BinaryData Serialize<T>(T state, out bool isDoubtful)
    {
        isDoubtful = false;
        if (_isDefault)
        {
            return _exact.Serialize(state, out isDoubtful);
        }

        return OrleansData.Includes<T>() ? _exact.SerializeAround(state, _configured) : _configured.Serialize(state);
    }

    private CheckSchedule ScheduleOf<T>() => _schedules.GetOrAdd(typeof(T), static _ => new CheckSchedule());

    private void Count<T>(bool isRejected)
    {
        ProviderMetrics.CountLossyWrite(typeof(T), isRejected);
        if (isRejected)
        {
            ScheduleOf<T>().NoteFailed();
        }
    }
}
