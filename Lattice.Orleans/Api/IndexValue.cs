using System.Globalization;
using System.Text;
using Lattice.Orleans.Indexes;

namespace Lattice.Orleans;

/// <summary>
/// The value by which an index finds a state: a text, a whole number, a time or a <see cref="Guid"/>. Texts are compared by their UTF-8
/// bytes, so case matters. Null, the default, is in no index.
/// </summary>
public readonly record struct IndexValue
{
    private IndexValue(string? text, IndexEncoding type) => (Text, Type) = (text, type);

    /// <summary>Has the order of the values.</summary>
    internal string? Text { get; }

    internal IndexEncoding? Type { get; }

    /// <summary>Converts a text.</summary>
    public static implicit operator IndexValue(string? value) => new(value, IndexEncoding.Text);

    /// <summary>Converts a whole number.</summary>
    public static implicit operator IndexValue(long? value) =>
        new(
            value is { } number ? ((ulong)(number ^ long.MinValue)).ToString("x16", CultureInfo.InvariantCulture) : null,
            IndexEncoding.Number
        );

    /// <summary>Converts a time. Its offset does not matter.</summary>
    public static implicit operator IndexValue(DateTimeOffset? value) =>
        new(value?.UtcDateTime.ToString("O", CultureInfo.InvariantCulture), IndexEncoding.Time);

    /// <summary>Converts a time. One of an unspecified kind counts as UTC.</summary>
    public static implicit operator IndexValue(DateTime? value) =>
        value is { } time
            ? new DateTimeOffset(time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : time, TimeSpan.Zero)
            : default(IndexValue);

    /// <summary>Converts an id.</summary>
    public static implicit operator IndexValue(Guid? value) => new(value?.ToString(), IndexEncoding.Id);

    /// <summary>Whether an index has both as the same value.</summary>
    public bool Equals(IndexValue other) => Text == other.Text;

    /// <inheritdoc/>
    public override int GetHashCode() => StringComparer.Ordinal.GetHashCode(Text ?? "");

    /// <summary>Returns the value as the index has it.</summary>
    public override string ToString() => Text ?? "null";

    /// <summary>Ends with the only zero byte, so that a value is before all that begin with it.</summary>
    internal byte[]? Encode() =>
        Text is null
            ? null
            : Encoding.UTF8.GetBytes(
                Text.Replace("\u0001", "\u0001\u0002", StringComparison.Ordinal).Replace("\0", "\u0001\u0001", StringComparison.Ordinal)
                    + '\0'
            );
}
