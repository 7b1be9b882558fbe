using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Lattice.Client.Core.GrainData;

namespace Lattice.Orleans.Json;

/// <summary>The types that <see cref="Scalars"/> writes and reads itself.</summary>
internal enum ScalarKind
{
    Other,
    Text,
    Character,
    Boolean,
    Int32,
    Int64,

    /// <summary>An enum, or an integer of another size.</summary>
    Integer,
    Decimal,
    Double,
    Single,
    Guid,
    DateTime,
    DateTimeOffset,
    TimeSpan,
    Bytes,
}

/// <summary>Writes and reads the common values, with the text of Orleans' JSON serializer. That is many times slower.</summary>
internal static class Scalars
{
    // Where the fraction of a second stands in "2027-01-08T12:00:00.1234500Z", counted from the opening quote.
    private const int FractionStart = 20;
    private const int FractionLength = 8;

    private const int MaxSingleBytes = 32;

    private static readonly byte[] TypeOfBytes = JsonOutput.Member(Metadata.TypeName, TypeNames.Format(typeof(byte[])));

    public static ScalarKind KindOf(Type type) =>
        Type.GetTypeCode(type) switch
        {
            _ when type.IsEnum => ScalarKind.Integer,
            TypeCode.String => ScalarKind.Text,
            TypeCode.Char => ScalarKind.Character,
            TypeCode.Boolean => ScalarKind.Boolean,
            TypeCode.Int32 => ScalarKind.Int32,
            TypeCode.Int64 => ScalarKind.Int64,
            >= TypeCode.SByte and <= TypeCode.UInt64 => ScalarKind.Integer,
            TypeCode.Decimal => ScalarKind.Decimal,
            TypeCode.Double => ScalarKind.Double,
            TypeCode.Single => ScalarKind.Single,
            TypeCode.DateTime => ScalarKind.DateTime,
            _ when type == typeof(Guid) => ScalarKind.Guid,
            _ when type == typeof(DateTimeOffset) => ScalarKind.DateTimeOffset,
            _ when type == typeof(TimeSpan) => ScalarKind.TimeSpan,
            _ when type == typeof(byte[]) => ScalarKind.Bytes,
            _ => ScalarKind.Other,
        };

    /// <summary>Returns false for the rare values, which it leaves to Orleans' JSON serializer.</summary>
    [MethodImpl(Hot.Path)]
    public static bool TryWrite(JsonOutput json, object value, ScalarKind kind)
    {
        switch (kind)
        {
            case ScalarKind.Text:
                json.WriteText((string)value);
                return true;
            case ScalarKind.Boolean:
                json.Write((bool)value ? "true"u8 : "false"u8);
                return true;
            case ScalarKind.Int32:
                json.WriteFormatted((int)value);
                return true;
            case ScalarKind.Int64:
                json.WriteFormatted((long)value);
                return true;
            case ScalarKind.Integer or ScalarKind.Decimal:
                json.WriteFormatted(value is decimal number ? number : Convert.ToDecimal(value, CultureInfo.InvariantCulture));
                return true;
            case ScalarKind.Double when double.IsFinite((double)value):
                WriteReal(json, (double)value);
                return true;
            case ScalarKind.Single when float.IsFinite((float)value):
                WriteReal(json, (float)value);
                return true;
            case ScalarKind.Guid:
                json.WriteQuoted((Guid)value);
                return true;
            case ScalarKind.DateTime:
                WriteTime(json, (DateTime)value);
                return true;
            case ScalarKind.DateTimeOffset:
                WriteTime(json, (DateTimeOffset)value);
                return true;
            case ScalarKind.TimeSpan:
                json.WriteQuoted((TimeSpan)value);
                return true;
            case ScalarKind.Bytes:
                WriteBytes(json, (byte[])value);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Returns null for the rare values, and for those of another type.</summary>
    /// <exception cref="InvalidCastException">An integer cannot hold the stored number.</exception>
    [MethodImpl(Hot.Path)]
    public static object? TryRead(JsonElement json, ValueShape shape) =>
        json.ValueKind switch
        {
            JsonValueKind.String => TryReadText(json, shape.Kind),
            JsonValueKind.Number => TryReadNumber(json, shape),
            JsonValueKind.True or JsonValueKind.False when shape.Kind == ScalarKind.Boolean => json.GetBoolean(),
            JsonValueKind.Object when shape.Kind == ScalarKind.Bytes && json.TryGetProperty(Metadata.ValueName, out JsonElement bytes) =>
                bytes.GetBytesFromBase64(),
            _ => null,
        };

    /// <summary>Returns a number that was read from a text, unless the next write would change that text, as from "007" to 7.</summary>
    /// <exception cref="InvalidCastException">It would.</exception>
    public static object? RequireUnchanged(object? read, JsonElement json, ValueShape shape)
    {
        bool isNumberInText = json.ValueKind == JsonValueKind.String && shape.Kind is >= ScalarKind.Int32 and <= ScalarKind.Single;
        return isNumberInText && Convert.ToString(read, CultureInfo.InvariantCulture) != JsonText.Of(json)
            ? throw new InvalidCastException("The stored text is not that of a number.")
            : read;
    }

    [MethodImpl(Hot.Path)]
    private static object? TryReadText(JsonElement json, ScalarKind kind) =>
        kind switch
        {
            ScalarKind.Text => JsonText.Of(json),
            ScalarKind.Character when JsonText.Of(json) is [var only] => only,
            ScalarKind.Guid when json.TryGetGuid(out Guid id) => id,
            ScalarKind.DateTime when json.TryGetDateTime(out DateTime time) => time,
            ScalarKind.DateTimeOffset when json.TryGetDateTimeOffset(out DateTimeOffset time) => time,
            ScalarKind.TimeSpan when TimeSpan.TryParse(JsonText.Of(json), CultureInfo.InvariantCulture, out TimeSpan span) => span,
            _ => null,
        };

    [MethodImpl(Hot.Path)]
    private static object? TryReadNumber(JsonElement json, ValueShape shape) =>
        shape.Kind switch
        {
            ScalarKind.Int32 when json.TryGetInt32(out int number) => number,
            ScalarKind.Int64 when json.TryGetInt64(out long number) => number,
            ScalarKind.Int32 or ScalarKind.Int64 or ScalarKind.Integer => ReadInteger(json, shape.Type),
            ScalarKind.Decimal when json.TryGetDecimal(out decimal number) => number,
            ScalarKind.Double => json.GetDouble(),
            ScalarKind.Single => ReadSingle(json),
            ScalarKind.Text => json.GetRawText(),
            _ => null,
        };

    private static float ReadSingle(JsonElement json)
    {
        float number = json.GetSingle();
        Span<byte> text = stackalloc byte[MaxSingleBytes];
        number.TryFormat(text, out int length, provider: CultureInfo.InvariantCulture);
        return double.Parse(text[..length], CultureInfo.InvariantCulture).Equals(json.GetDouble())
            ? number
            : throw new InvalidCastException("The stored number has more digits than a float.");
    }

    /// <summary>Orleans' JSON serializer would round the number that another version of the class has stored.</summary>
    private static object ReadInteger(JsonElement json, Type type)
    {
        if (!json.TryGetDecimal(out decimal number) || !decimal.IsInteger(number))
        {
            throw new InvalidCastException($"The stored number is no {type.Name}.");
        }

        object integer = Convert.ChangeType(number, Type.GetTypeCode(type), CultureInfo.InvariantCulture);
        return type.IsEnum ? Enum.ToObject(type, integer) : integer;
    }

    private static void WriteReal<T>(JsonOutput json, T number)
        where T : IUtf8SpanFormattable
    {
        int start = json.Written.Length;
        json.WriteFormatted(number);
        if (!json.Written[start..].ContainsAny((byte)'.', (byte)'E'))
        {
            json.Write(".0"u8);
        }
    }

    [MethodImpl(Hot.Path)]
    private static void WriteTime<T>(JsonOutput json, T time)
        where T : IUtf8SpanFormattable
    {
        int fraction = json.Written.Length + FractionStart;
        json.WriteQuoted(time, "O");
        int kept = json.Written.Slice(fraction, FractionLength).TrimEnd((byte)'0').TrimEnd((byte)'.').Length;
        json.Remove(fraction + kept, FractionLength - kept);
    }

    private static void WriteBytes(JsonOutput json, byte[] bytes)
    {
        json.Write('{');
        json.BeginMember(TypeOfBytes);
        json.BeginMember(Metadata.ValueName);
        json.WriteBase64(bytes);
        json.Write('}');
    }
}
