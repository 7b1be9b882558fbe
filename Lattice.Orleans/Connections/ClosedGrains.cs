using Lattice.Client.Core.Erasures;
using Lattice.Grains.Requests;

namespace Lattice.Orleans.Connections;

/// <summary>This silo's copy of the grains and streams that were erased within the last hour. Thread-safe.</summary>
internal sealed class ClosedGrains
{
    private volatile ErasedData _closed = ErasedData.None;
    private volatile ErasedData _erased = ErasedData.None;

    /// <summary>Those whose records are deleted. It is another object whenever one is added.</summary>
    public ErasedData Erased => _erased;

    /// <param name="marks">The <see cref="Erasure.AtMs"/> of each hash.</param>
    public void Update(IReadOnlyCollection<KeyValuePair<string, ulong>> marks)
    {
        _closed = new ErasedData(marks.Select(mark => mark.Key));
        var erased = new ErasedData(marks.Where(mark => mark.Value > 0).Select(mark => mark.Key));
        _erased = erased.Hashes.SetEquals(_erased.Hashes) ? _erased : erased;
    }

    /// <summary>Returns why a record of a grain's data must not be written; null if it may.</summary>
    public string? FindRefusal(ReadOnlySpan<byte> key) => _closed.IsEmpty ? null : FindRefusal(RecordOwner.Of(key, value: []));

    /// <summary>Returns why a grain must not write; null if it may.</summary>
    public string? FindRefusal(string service, GrainId grain) =>
        _closed.IsEmpty ? null : FindRefusal(new RecordOwner(service, OwnedKind.State, $"{grain}"));

    /// <summary>
    /// Only the data of a grain itself is refused. Events share their commands with those of other streams, and Orleans' agents would stop
    /// their queue for a stream at which they cannot register. A transactional state decides by itself, because other grains wait for it.
    /// </summary>
    /// <exception cref="InvalidOperationException">The record is one of an erased grain.</exception>
    public void RequireOpen(ReadOnlySpan<byte> key)
    {
        if (
            !_closed.IsEmpty
            && RecordOwner.Of(key, value: []) is { Kind: not (OwnedKind.Activation or OwnedKind.TransactionalState) } owner
            && FindRefusal(owner) is { } refusal
        )
        {
            throw new InvalidOperationException(refusal);
        }
    }

    /// <inheritdoc cref="RequireOpen(ReadOnlySpan{byte})"/>
    public void RequireOpen(Command command)
    {
        foreach (Operation write in _closed.IsEmpty ? [] : command.Operations.Where(next => next.Kind == OperationKind.Put))
        {
            RequireOpen(write.Key.Span);
        }
    }

    private string? FindRefusal(RecordOwner? owner)
    {
        if (owner is not { Grain: { } grain } || !_closed.ContainsGrain(owner.Service, grain))
        {
            return null;
        }

        string reason = _erased.ContainsGrain(owner.Service, grain)
            ? "is erased, and can store nothing for an hour"
            : "is about to be erased. If that command was interrupted, its data is still there, and it can write again in a minute";
        return $"This grain of the type '{grain.Split('/')[0]}' {reason}. Nothing was written.";
    }
}
