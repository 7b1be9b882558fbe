using System.Text;
using System.Text.Json.Nodes;
using Lattice.Silo.Analysis.Providers;
using Lattice.Silo.Configuration;

namespace Lattice.Silo.Analysis;

/// <summary>The language model in <c>[ai]</c>, over the HTTP API of its provider.</summary>
internal sealed class LanguageModel(AiSettings settings)
{
    private readonly IChatProtocol _protocol = settings.Provider switch
    {
        AiProvider.OpenAi => new OpenAiProtocol(),
        AiProvider.Anthropic => new AnthropicProtocol(),
        AiProvider.Ollama => new OllamaProtocol(),
        _ => throw new ArgumentException($"No language model is configured ([ai] provider is {settings.Provider}).", nameof(settings)),
    };

    /// <summary>Whether data for the model stays on this machine.</summary>
    public bool IsOnThisMachine => Endpoint.IsLoopback;

    private Uri Endpoint => settings.Endpoint ?? _protocol.DefaultEndpoint;

    /// <summary>Sends one question. It is never repeated.</summary>
    /// <param name="key">API key; null: none is sent.</param>
    /// <param name="evidence">The evidence, for the instructions in <see cref="AnalysisPrompt"/>.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <returns>Text of the complete answer.</returns>
    /// <exception cref="ModelUnavailableException">The endpoint rejects the request, or the model gives no complete answer.</exception>
    public async Task<string> AskAsync(string? key, string evidence, CancellationToken cancellationToken)
    {
        using var http = new HttpClient(new ModelHttpHandler(useProxy: !IsOnThisMachine)) { Timeout = Timeout.InfiniteTimeSpan };
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(Endpoint.AbsoluteUri.TrimEnd('/') + _protocol.Path));
        _protocol.AddHeaders(request.Headers, key);
        string body = _protocol.Request(settings.Model, AnalysisPrompt.Instructions, evidence).ToJsonString();
        request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await http.SendAsync(request, cancellationToken).ConfigureAwait(false);
        string text = await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);
        ChatAnswer answer = _protocol.Read(JsonNode.Parse(text) ?? new JsonObject());
        return answer.End switch
        {
            ChatEnd.Refused => throw new ModelUnavailableException("The model refused to answer."),
            ChatEnd.Truncated => throw new ModelUnavailableException(
                "The model's answer is incomplete, because it reached its maximum length."
            ),
            _ => answer.Text,
        };
    }
}
