using System.Buffers.Binary;
using System.Globalization;
using System.IO.Hashing;
using System.Text;
using Lattice.Core.State;
using Lattice.Core.Storage;

namespace Lattice.Simulation.State;

/// <summary>
/// All rows of one group at one moment, as its replica sees them. The epoch is left out: it counts the installed snapshots, so
/// replicas may differ in it.
/// </summary>
internal sealed class GroupObservation
{
    private readonly List<(byte[] Key, byte[] Value)> _rows = [];

    public GroupObservation(StateMachine state)
    {
        using IStateSnapshot view = state.Records.Engine.Snapshot();
        using IStateCursor cursor = view.Cursor(
            StateKeys.EpochStart(state.Group, state.Keys.Epoch),
            StateKeys.EpochStart(state.Group, state.Keys.Epoch + 1)
        );
        while (cursor.Next())
        {
            _rows.Add((cursor.Key.ToArray(), cursor.Value.ToArray()));
        }
    }

    /// <summary>Hash of all rows.</summary>
    public ulong Fingerprint()
    {
        XxHash3 hash = new();
        Span<byte> length = stackalloc byte[4];
        foreach ((byte[] Key, byte[] Value) row in _rows)
        {
            BinaryPrimitives.WriteInt32LittleEndian(length, row.Key.Length);
            hash.Append(length);
            hash.Append(row.Key.AsSpan(StateKeys.PrefixSize - 1));
            hash.Append(row.Value);
        }

        return hash.GetCurrentHashAsUInt64();
    }

    /// <summary>Describes the rows that differ, for error messages.</summary>
    public string DifferencesFrom(GroupObservation other)
    {
        SortedDictionary<string, (string? Here, string? There)> both = new(StringComparer.Ordinal);
        foreach ((byte[] Key, byte[] Value) row in _rows)
        {
            both[Describe(row.Key)] = (Short(row.Value), null);
        }

        foreach ((byte[] Key, byte[] Value) row in other._rows)
        {
            string key = Describe(row.Key);
            both[key] = (both.GetValueOrDefault(key).Here, Short(row.Value));
        }

        StringBuilder text = new();
        foreach (
            (string key, (string? here, string? there)) in both.Where(r =>
                    !string.Equals(r.Value.Here, r.Value.There, StringComparison.Ordinal)
                )
                .Take(12)
        )
        {
            text.AppendLine(CultureInfo.InvariantCulture, $"  {key}: {here ?? "absent"} | {there ?? "absent"}");
        }

        return text.ToString();
    }

    private static string Describe(byte[] key)
    {
        RowKind kind = (RowKind)key[StateKeys.PrefixSize - 1];
        ReadOnlySpan<byte> rest = key.AsSpan(StateKeys.PrefixSize);
        return kind == RowKind.Record ? $"{kind} {Encoding.UTF8.GetString(rest)}" : $"{kind} {Convert.ToHexString(rest)}";
    }

    private static string Short(byte[] value) =>
        value.Length <= 64
            ? Convert.ToHexString(value)
            : string.Create(
                CultureInfo.InvariantCulture,
                $"{Convert.ToHexString(value.AsSpan(0, 64))}... ({value.Length} bytes, {XxHash3.HashToUInt64(value):x16})"
            );
}
