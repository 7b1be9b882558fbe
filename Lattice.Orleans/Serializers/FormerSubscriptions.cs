using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orleans.Storage;

namespace Lattice.Orleans.Serializers;

/// <summary>
/// Reads the subscriptions of a stream that version 0.5.0 has stored with System.Text.Json. That serializer writes the stream's publishers,
/// but cannot create them again.
/// </summary>
internal static class FormerSubscriptions
{
    private const string Publishers = "Producers";

    public static bool Include<T>(BinaryData stored) =>
        typeof(T).FullName == "Orleans.Streams.PubSubGrainState" && stored.ToMemory().Span.StartsWith((byte)'{');

    public static T Read<T>(BinaryData stored, IGrainStorageSerializer serializer)
    {
        var json = (JsonObject)JsonNode.Parse(stored.ToMemory().Span, new JsonNodeOptions { PropertyNameCaseInsensitive = true })!;
        JsonArray publishers = json[Publishers]?.AsArray() ?? throw new JsonException("The subscriptions have an unknown format.");
        json.Remove(Publishers);
        T state = serializer.Deserialize<T>(new BinaryData(json.ToJsonString()))!;

        // Orleans' classes are internal.
        object set = typeof(T).GetProperty(Publishers)!.GetValue(state)!;
        Type type = set.GetType().GenericTypeArguments[0];
        foreach (JsonNode? next in publishers)
        {
            object publisher = RuntimeHelpers.GetUninitializedObject(type);
            type.GetField("Stream")!.SetValue(publisher, Member<QualifiedStreamId>(next!, "Stream"));
            type.GetField("Producer")!.SetValue(publisher, Member<GrainId>(next!, "Producer"));
            set.GetType().GetMethod("Add")!.Invoke(set, [publisher]);
        }

        return state;

        TValue? Member<TValue>(JsonNode owner, string name) => serializer.Deserialize<TValue>(new BinaryData(owner[name]!.ToJsonString()));
    }
}
