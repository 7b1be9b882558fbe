using System.Globalization;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Lattice.Orleans.Indexes;

/// <summary>Turns the values of one type into bytes with the same order. The bytes of a value never begin with those of another.</summary>
internal sealed class IndexEncoding
{
    public static readonly IndexEncoding Text = Simple("text", value => (string)value);
    public static readonly IndexEncoding Number = Simple("whole number", value => Convert.ToInt64(value, CultureInfo.InvariantCulture));
    public static readonly IndexEncoding Time = Simple("time", value => value is DateTime time ? (IndexValue)time : (DateTimeOffset)value);
    public static readonly IndexEncoding Id = Simple("Guid", value => (Guid)value);

    private const int MaxDecimalPlaces = 28;

    // Greater than every decimal with all its places, so that their sum is positive and has at most 58 digits.
    private static readonly BigInteger DecimalOffset = BigInteger.Pow(10, 57);

    private static readonly Dictionary<Type, IndexEncoding> ByType = new()
    {
        [typeof(string)] = Text,
        [typeof(sbyte)] = Number,
        [typeof(byte)] = Number,
        [typeof(short)] = Number,
        [typeof(ushort)] = Number,
        [typeof(int)] = Number,
        [typeof(uint)] = Number,
        [typeof(long)] = Number,
        [typeof(DateTime)] = Time,
        [typeof(DateTimeOffset)] = Time,
        [typeof(Guid)] = Id,
        [typeof(bool)] = Simple("bool", value => (bool)value ? "true" : "false"),
        [typeof(decimal)] = Simple("decimal", value => OrderOf((decimal)value)),
        [typeof(double)] = Simple("double", value => OrderOf((double)value)),
        [typeof(DateOnly)] = Simple("DateOnly", value => ((DateOnly)value).ToString("O", CultureInfo.InvariantCulture)),
    };

    private readonly Func<object, byte[]?> _encode;

    private IndexEncoding(string name, Func<object, byte[]?> encode) => (Name, _encode) = (name, encode);

    /// <summary>Types with the same name have the same bytes.</summary>
    public string Name { get; }

    /// <exception cref="NotSupportedException">The type cannot be indexed.</exception>
    public static IndexEncoding Of(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ValueTuple<,>))
        {
            return Pair(Of(type.GenericTypeArguments[0]), Of(type.GenericTypeArguments[1]));
        }

        return ByType.GetValueOrDefault(type.IsEnum ? type.GetEnumUnderlyingType() : type)
            ?? throw new NotSupportedException(
                $"An index cannot have values of the type {type}. Convert them to a string, long, enum, bool, decimal, double, DateTime, "
                    + "DateTimeOffset, DateOnly or Guid, or to a pair of these."
            );
    }

    /// <summary>Encodes a value that an operator has typed, for an index with one of the named encodings.</summary>
    /// <exception cref="FormatException">The text is no such value.</exception>
    public static byte[] Parse(string[] names, string text)
    {
        CultureInfo invariant = CultureInfo.InvariantCulture;
        object? value = names switch
        {
            [] or ["text"] => text,
            ["whole number"] when long.TryParse(text, invariant, out long number) => number,
            ["time"] when DateTimeOffset.TryParse(text, invariant, DateTimeStyles.AssumeUniversal, out DateTimeOffset time) => time,
            ["Guid"] when Guid.TryParse(text, out Guid id) => id,
            ["bool"] when bool.TryParse(text, out bool flag) => flag,
            ["decimal"] when decimal.TryParse(text, NumberStyles.Float, invariant, out decimal amount) => amount,
            ["double"] when double.TryParse(text, NumberStyles.Float, invariant, out double real) => real,
            ["DateOnly"] when DateOnly.TryParseExact(text, "O", invariant, DateTimeStyles.None, out DateOnly day) => day,
            _ => null,
        };
        return value is not null
            ? Of(value.GetType()).Encode(value)!
            : throw new FormatException(
                $"The index has values of the type '{string.Join("' or '", names)}', and '{text}' is none. Give an enum as its number, "
                    + "a time as 2026-03-01T14:30:00Z, and a date as 2026-03-01. Pairs can be looked up only in the application."
            );
    }

    /// <summary>Returns null for null, and for a pair that contains null.</summary>
    public byte[]? Encode(object? value) => value is null ? null : _encode(value);

    private static IndexEncoding Simple(string name, Func<object, IndexValue> convert) => new(name, value => convert(value).Encode());

    private static IndexEncoding Pair(IndexEncoding first, IndexEncoding second) =>
        new($"({first.Name}, {second.Name})", pair =>
            (first.Encode(((ITuple)pair)[0]), second.Encode(((ITuple)pair)[1])) is ({ } start, { } end) ? [.. start, .. end] : null
        );

    /// <summary>As in <see cref="double.CompareTo(double)"/>, both zeros are equal, and NaN is before all numbers.</summary>
    private static long OrderOf(double value) =>
        double.IsNaN(value) ? long.MinValue : Math.Sign(value) * BitConverter.DoubleToInt64Bits(Math.Abs(value));

    /// <summary>Gives all values the same number of places, so 1.5 equals 1.50.</summary>
    private static string OrderOf(decimal value)
    {
        int[] bits = decimal.GetBits(value);
        var digits = new BigInteger(new decimal(bits[0], bits[1], bits[2], isNegative: value < 0, scale: 0));
        BigInteger scaled = digits * BigInteger.Pow(10, MaxDecimalPlaces - value.Scale);
        return (scaled + DecimalOffset).ToString("D58", CultureInfo.InvariantCulture);
    }
}
