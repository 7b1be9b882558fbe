using System.Text.Json;
using Lattice.Orleans.Json;
using Newtonsoft.Json;
using Orleans.Storage;

namespace Lattice.Orleans.Serializers;

/// <summary>Chooses the format of each value that one provider writes or reads.</summary>
/// <param name="standard">The silo's default serializer.</param>
/// <param name="configured">The serializer in the provider's options.</param>
internal sealed class StateFormat(DefaultSerializer standard, IGrainStorageSerializer configured)
{
    private readonly ExactJson _exact = standard.Exact;

    /// <summary>False if the application has chosen a serializer.</summary>
    public bool IsDefault { get; } = standard.Replaces(configured);

    public string Name => IsDefault ? "The default serializer" : configured.GetType().Name;

    public WrittenState Write<T>(T state, IClassHistory history, StateObjects? before, JsonOutput? buffer = null)
    {
        if (IsDefault)
        {
            return _exact.Serialize(state, typeof(T), history, before, buffer);
        }

        return new(OrleansData.Includes(typeof(T)) ? _exact.SerializeAround(state, configured) : configured.Serialize(state));
    }

    /// <summary>Reads the exact format whatever serializer is configured, because an application may have chosen one later.</summary>
    public T Read<T>(BinaryData input, IClassHistory history, ReadFindings findings)
    {
        if (ExactJson.IsExact(input))
        {
            return (T)_exact.Deserialize(input, typeof(T), configured, history, findings)!;
        }

        return IsDefault && TryReadWithChanges(input, history, findings, out T state) ? state : ReadByConfigured<T>(input);
    }

    /// <inheritdoc cref="ExactJson.DeserializeKeeping"/>
    public (T State, StateObjects? Kept) ReadKeeping<T>(BinaryData input, IClassHistory history)
    {
        (object? state, StateObjects? kept) = _exact.DeserializeKeeping(input, typeof(T), history);
        return ((T)state!, kept);
    }

    /// <summary>Reads a value, and returns the stored members with content that its classes lack.</summary>
    public IEnumerable<string> FindUnread<T>(BinaryData input, IClassHistory history)
    {
        var findings = new ReadFindings();
        T state = Read<T>(input, history, findings);
        bool isChosen = !IsDefault && !ExactJson.IsExact(input);
        return isChosen && FindDroppedMember(input, state) is { } path ? [$"{typeof(T)}{path}"] : findings.Unread ?? [];
    }

    /// <summary>A chosen serializer does not say what it skips. The state that it writes again shows that.</summary>
    private string? FindDroppedMember<T>(BinaryData input, T state)
    {
        try
        {
            var stored = JsonElement.Parse(input.ToMemory().Span, ExactJson.Limits);
            return DroppedMembers.Find(stored, JsonElement.Parse(configured.Serialize(state).ToMemory().Span, ExactJson.Limits));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The format is no JSON, or the state cannot be serialized. A write of it then fails with the reason, and drops nothing.
            return null;
        }
    }

    /// <summary>
    /// Versions before 0.6.0 have stored the JSON of Orleans' serializer. That serializer reads it as they did, unless the classes have
    /// changed: it knows neither renamed members nor conversions, and keeps no values.
    /// </summary>
    private bool TryReadWithChanges<T>(BinaryData input, IClassHistory history, ReadFindings findings, out T state)
    {
        state = default!;
        try
        {
            state = (T)_exact.Deserialize(input, typeof(T), configured, history, findings)!;
            return findings.HasAppliedChange || findings.HasValuesToKeep;
        }
        catch (Exception e) when (!findings.HasAppliedChange && e is not UndeclaredChangeException)
        {
            findings.HasValuesToKeep = false;
            return false;
        }
    }

    private T ReadByConfigured<T>(BinaryData input)
    {
        // This is also the exact format of an ImmutableArray that was never set, which Orleans' serializer cannot read.
        if (IsDefault && input.ToMemory().Span.SequenceEqual("null"u8))
        {
            return default!;
        }

        try
        {
            return configured.Deserialize<T>(input)!;
        }
        catch (JsonSerializationException) when (IsDefault)
        {
            if (_exact.TryUpdateTypeNames<T>(input) is not { } updated)
            {
                throw;
            }

            return configured.Deserialize<T>(updated)!;
        }
        catch (InvalidOperationException) when (FormerSubscriptions.Include<T>(input))
        {
            return FormerSubscriptions.Read<T>(input, configured);
        }
    }
}
