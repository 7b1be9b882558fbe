using Lattice.Grains.Requests;

namespace Lattice.Client;

/// <summary>The expected state of a record in a compare-and-set.</summary>
public readonly record struct Expected
{
    private readonly ConditionKind _kind;
    private readonly ulong _revision;
    private readonly ReadOnlyMemory<byte> _value;

    private Expected(ConditionKind kind, ulong revision, ReadOnlyMemory<byte> value) =>
        (_kind, _revision, _value) = (kind, revision, value);

    /// <summary>Expects that the record does not exist.</summary>
    public static Expected Absent { get; } = new(ConditionKind.Absent, 0, default);

    /// <summary>Expects a record with this revision.</summary>
    public static Expected Revision(ulong revision) => new(ConditionKind.RevisionEquals, revision, default);

    /// <summary>Expects a record with this value.</summary>
    public static Expected Value(ReadOnlyMemory<byte> value) => new(ConditionKind.ValueEquals, 0, value);

    /// <summary>Whether a record is in the expected state, for test doubles of <see cref="ILatticeClient"/>.</summary>
    /// <param name="present">The record; null if it does not exist.</param>
    public bool IsMetBy(LatticeRecord? present) =>
        _kind switch
        {
            ConditionKind.Absent => present is null,
            ConditionKind.RevisionEquals => present?.Revision == _revision,
            ConditionKind.ValueEquals => present is not null && present.Value.Span.SequenceEqual(_value.Span),
            _ => throw NotSet(),
        };

    internal Condition Of(ReadOnlyMemory<byte> key) =>
        _kind switch
        {
            ConditionKind.Absent => Condition.IsAbsent(key),
            ConditionKind.RevisionEquals => Condition.HasRevision(key, _revision),
            ConditionKind.ValueEquals => Condition.HasValue(key, _value),
            _ => throw NotSet(),
        };

    private static InvalidOperationException NotSet() =>
        new("No expectation is set. Use Expected.Absent, Expected.Revision or Expected.Value.");
}

/// <summary>The result of a compare-and-set.</summary>
/// <param name="Succeeded">Whether the record was as expected, and the new value is set.</param>
/// <param name="Revision">The new revision if it succeeded, else 0.</param>
/// <param name="Present">The current record if it did not succeed; null if it does not exist, or if the comparison succeeded.</param>
public readonly record struct CompareAndSetResult(bool Succeeded, ulong Revision, LatticeRecord? Present);
