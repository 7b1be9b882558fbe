using System.Text.Json;
using Orleans.Storage;

namespace Lattice.Orleans.Json;

/// <summary>
/// Writes the application's states within Orleans' own data, such as a prepared transaction, with the application's serializer. A JSON
/// object stays as it is, and anything else becomes Base64.
/// </summary>
internal abstract class EmbeddedStates
{
    /// <summary>Null if the data has no states.</summary>
    public abstract Type? Type { get; }

    /// <param name="data">The type of Orleans' data. Its type argument is that of the states.</param>
    /// <param name="serializer">The application's serializer.</param>
    public static EmbeddedStates In(Type data, IGrainStorageSerializer serializer)
    {
        Type? state = data.GenericTypeArguments.FirstOrDefault();
        return (EmbeddedStates)Activator.CreateInstance(typeof(Typed<>).MakeGenericType(state ?? typeof(object)), state, serializer)!;
    }

    public ReadOnlySpan<byte> Write(object state)
    {
        BinaryData bytes = Serialize(state);
        return IsJsonObject(bytes) ? bytes : JsonText.Encode($"\"{Convert.ToBase64String(bytes)}\"");
    }

    public object? Read(JsonElement json) =>
        Deserialize(json.ValueKind == JsonValueKind.String ? new BinaryData(json.GetBytesFromBase64()) : new BinaryData(json.GetRawText()));

    protected abstract BinaryData Serialize(object state);

    protected abstract object? Deserialize(BinaryData bytes);

    private static bool IsJsonObject(ReadOnlySpan<byte> bytes)
    {
        if (bytes is not [(byte)'{', .., (byte)'}'] || !System.Text.Unicode.Utf8.IsValid(bytes))
        {
            return false;
        }

        try
        {
            var reader = new Utf8JsonReader(bytes);
            return reader.Read() && reader.TrySkip() && reader.BytesConsumed == bytes.Length;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private sealed class Typed<T>(Type? type, IGrainStorageSerializer serializer) : EmbeddedStates
    {
        public override Type? Type => type;

        protected override BinaryData Serialize(object state) => serializer.Serialize((T)state);

        protected override object? Deserialize(BinaryData bytes) => serializer.Deserialize<T>(bytes);
    }
}
