using Lattice.Node.Settings;
using static Lattice.Node.Settings.SettingDefinition;

namespace Lattice.Silo.Configuration;

/// <summary><c>[ai]</c></summary>
/// <param name="Provider">Provider of the model.</param>
/// <param name="Endpoint">URL of the model's API; null: the provider's default.</param>
/// <param name="Model">Name of the model.</param>
/// <param name="ApiKeyVariable">Name of the environment variable with the API key; empty: no key is sent.</param>
/// <param name="Timeout">Timeout of a request to the model.</param>
public sealed record AiSettings(AiProvider Provider, Uri? Endpoint, string Model, string ApiKeyVariable, TimeSpan Timeout)
{
    /// <summary>Whether a model on this machine receives keys and stored values.</summary>
    public bool SendValues { get; init; }

    internal static IEnumerable<SettingDefinition> Schema =>
        [
            Choice(
                "ai",
                "provider",
                [
                    ("none", AiProvider.None),
                    ("openai", AiProvider.OpenAi),
                    ("anthropic", AiProvider.Anthropic),
                    ("ollama", AiProvider.Ollama),
                ],
                "Provider of a language model that also analyses divergence reports. \"openai\" is any endpoint with OpenAI's chat "
                    + "API. The rule-based analysis always runs and needs no model."
            ),
            Optional(
                "ai",
                "endpoint",
                "URL of the model's API, for example \"http://127.0.0.1:8000/v1\". Empty: the provider's default; for ollama, this machine."
            ),
            Optional("ai", "model", "Name of the model. Required for every provider except \"none\"."),
            Optional(
                    "ai",
                    "api_key_env",
                    "Name of the environment variable that contains the API key. "
                        + "Do not write the key itself into this file. Empty: no key is sent."
                )
                .In("Ai.ApiKeyVariable"),
            Integer(
                "ai",
                "timeout_seconds",
                20,
                1,
                600,
                "Timeout of a request to the model, in seconds. A diverged node has already stopped serving when it asks the " + "model."
            ),
            Flag(
                "ai",
                "send_values",
                false,
                "Include the keys and values of records in requests to a model on this machine. Values also need [verification] "
                    + "redact_values = false. A model on another machine receives neither keys nor values."
            ),
        ];
}

/// <summary>Provider of the language model that analyses divergence reports.</summary>
public enum AiProvider
{
    /// <summary>No language model.</summary>
    None,

    /// <summary>OpenAI, or any endpoint with its chat API.</summary>
    OpenAi,

    /// <summary>Anthropic.</summary>
    Anthropic,

    /// <summary>Ollama.</summary>
    Ollama,
}
