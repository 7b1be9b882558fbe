using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Lattice.Client.Core.Erasures;

/// <summary>The explicit subscriptions in the state that Orleans keeps for a stream.</summary>
internal sealed class SubscriberList
{
    private readonly JsonNode? _state;
    private readonly JsonArray _subscriptions = [];

    /// <summary>The list is empty if the state is no such JSON. Version 0.5.0 has written it with the application's serializer.</summary>
    public SubscriberList(ReadOnlyMemory<byte> state)
    {
        try
        {
            _state = JsonNode.Parse(state.Span, new JsonNodeOptions { PropertyNameCaseInsensitive = true });
            JsonNode? consumers = _state?["Consumers"];
            _subscriptions = (consumers is JsonObject ? consumers["$values"] : consumers)?.AsArray() ?? [];
            Grains = [.. _subscriptions.Select(GrainOf)];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            Grains = [];
        }
    }

    /// <summary>The id of each subscription's grain or client.</summary>
    public string[] Grains { get; }

    /// <summary>Returns the state without the subscriptions of erased grains; null if it has none of them.</summary>
    public byte[]? Remove(ErasedData erased, string service) =>
        Grains.Length > 0 && _subscriptions.RemoveAll(next => erased.ContainsGrain(service, GrainOf(next))) > 0
            ? Encoding.UTF8.GetBytes(_state!.ToJsonString())
            : null;

    private static string GrainOf(JsonNode? subscription) =>
        subscription?["Consumer"] is JsonObject id ? $"{id["Type"]}/{id["Key"]}" : $"{subscription?["Consumer"]}";
}
