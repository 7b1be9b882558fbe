using System.Collections;
using System.Globalization;
using System.Text.Json;
using Google.Protobuf.Reflection;

namespace Lattice.Etcd.Transport;

/// <summary>
/// Messages as the JSON of etcd's gateway. Protobuf's formatter adds spaces, which scripts do not expect. Its parser cannot ignore unknown
/// fields and still reject unknown names of enumerations, so a misspelled comparison would become another one.
/// </summary>
internal static class ProtoJson
{
    /// <summary>Reads the messages of a body, which has several if it is a stream.</summary>
    /// <exception cref="JsonException">The text is no JSON, or a field has a value of another type.</exception>
    public static List<T> ReadAll<T>(ReadOnlySpan<byte> text)
        where T : IMessage, new()
    {
        var messages = new List<T>();
        var reader = new Utf8JsonReader(text, new JsonReaderOptions { AllowMultipleValues = true });
        try
        {
            while (reader.Read())
            {
                messages.Add((T)Read(JsonElement.ParseValue(ref reader), new T()));
            }
        }
        catch (Exception e) when (e is FormatException or OverflowException or InvalidOperationException)
        {
            throw new JsonException(e.Message, e);
        }

        return messages;
    }

    public static void WriteFields(Utf8JsonWriter json, IMessage message)
    {
        foreach (FieldDescriptor field in message.Descriptor.Fields.InFieldNumberOrder())
        {
            object? value = field.Accessor.GetValue(message);
            value = value is Enum ? Convert.ToInt32(value, CultureInfo.InvariantCulture) : value;
            if (value is not (null or false or 0 or 0U or 0L or 0UL or "" or ByteString { IsEmpty: true } or IList { Count: 0 }))
            {
                json.WritePropertyName(field.Name);
                Write(json, field, value);
            }
        }
    }

    private static void Write(Utf8JsonWriter json, FieldDescriptor field, object value)
    {
        switch (value)
        {
            case IList list:
                json.WriteStartArray();
                foreach (object element in list)
                {
                    Write(json, field, element);
                }

                json.WriteEndArray();
                break;
            case IMessage message:
                json.WriteStartObject();
                WriteFields(json, message);
                json.WriteEndObject();
                break;
            case ByteString bytes:
                json.WriteBase64StringValue(bytes.Span);
                break;
            case bool flag:
                json.WriteBooleanValue(flag);
                break;
            case uint number:
                json.WriteNumberValue(number);
                break;
            case int number:
                json.WriteStringValue(field.EnumType.FindValueByNumber(number).Name);
                break;
            default:
                json.WriteStringValue(Convert.ToString(value, CultureInfo.InvariantCulture));
                break;
        }
    }

    private static IMessage Read(JsonElement json, IMessage message)
    {
        foreach (FieldDescriptor field in message.Descriptor.Fields.InFieldNumberOrder())
        {
            bool isGiven = json.TryGetProperty(field.Name, out JsonElement value) || json.TryGetProperty(field.JsonName, out value);
            if (!isGiven || value.ValueKind == JsonValueKind.Null)
            {
                continue;
            }

            if (field.IsRepeated)
            {
                foreach (JsonElement element in value.EnumerateArray())
                {
                    ((IList)field.Accessor.GetValue(message)).Add(ValueOf(element, field));
                }
            }
            else
            {
                field.Accessor.SetValue(message, ValueOf(value, field));
            }
        }

        return message;
    }

    private static object ValueOf(JsonElement json, FieldDescriptor field) =>
        field.FieldType switch
        {
            FieldType.Message => Read(json, field.MessageType.Parser.ParseFrom(ByteString.Empty)),
            FieldType.Bytes => UnsafeByteOperations.UnsafeWrap(json.GetBytesFromBase64()),
            FieldType.Bool => json.GetBoolean(),
            FieldType.Int64 => long.Parse(json.ToString(), CultureInfo.InvariantCulture),
            FieldType.UInt64 => ulong.Parse(json.ToString(), CultureInfo.InvariantCulture),
            FieldType.Enum => Enum.ToObject(
                field.EnumType.ClrType,
                json.ValueKind == JsonValueKind.Number
                    ? json.GetInt32()
                    : field.EnumType.FindValueByName(json.ToString())?.Number
                        ?? throw new FormatException($"unknown value for {field.Name}")
            ),
            _ => json.GetString()!,
        };
}
