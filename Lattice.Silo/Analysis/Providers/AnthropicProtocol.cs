using System.Net.Http.Headers;
using System.Text.Json.Nodes;

namespace Lattice.Silo.Analysis.Providers;

/// <summary>The messages API of Anthropic.</summary>
internal sealed class AnthropicProtocol : IChatProtocol
{
    private const string Version = "2023-06-01";

    /// <inheritdoc/>
    public Uri DefaultEndpoint { get; } = new("https://api.anthropic.com");

    /// <inheritdoc/>
    public string Path => "/v1/messages";

    /// <inheritdoc/>
    public void AddHeaders(HttpRequestHeaders headers, string? key)
    {
        headers.Add("anthropic-version", Version);
        if (key is not null)
        {
            headers.Add("x-api-key", key);
        }
    }

    /// <inheritdoc/>
    public JsonObject Request(string model, string instructions, string evidence) =>
        new()
        {
            ["model"] = model,
            ["max_tokens"] = AnalysisPrompt.AnswerTokens,
            ["system"] = instructions,
            ["messages"] = new JsonArray(new JsonObject { ["role"] = "user", ["content"] = evidence }),
            ["output_config"] = new JsonObject
            {
                ["format"] = new JsonObject { ["type"] = "json_schema", ["schema"] = JsonObject.Create(ModelResultWriter.Schema) },
            },
        };

    /// <inheritdoc/>
    public ChatAnswer Read(JsonNode response)
    {
        // Other blocks than text have the model's reasoning.
        IEnumerable<string?> texts = (response["content"]?.AsArray() ?? [])
            .Where(block => block?["type"]?.GetValue<string>() == "text")
            .Select(block => block!["text"]?.GetValue<string>());
        return new ChatAnswer(
            string.Concat(texts),
            response["stop_reason"]?.GetValue<string>() switch
            {
                "refusal" => ChatEnd.Refused,
                "max_tokens" => ChatEnd.Truncated,
                _ => ChatEnd.Complete,
            }
        );
    }
}
