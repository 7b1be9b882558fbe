namespace Lattice.Silo.Embedding;

/// <summary>
/// <c>[ai]</c>: Language model that also analyses divergence reports. Only <c>lattice start</c> asks it, a node in an application does not.
/// </summary>
public sealed class AiOptions : OptionsSection
{
    internal AiOptions() { }

    /// <summary><c>provider</c>: "none", "openai", "anthropic" or "ollama".</summary>
    public string? Provider { get; set; }

    /// <summary><c>endpoint</c>: URL of the model's API.</summary>
    public string? Endpoint { get; set; }

    /// <summary><c>model</c>: Name of the model.</summary>
    public string? Model { get; set; }

    /// <summary><c>api_key_env</c>: Name of the environment variable that contains the API key.</summary>
    public string? ApiKeyEnv { get; set; }

    /// <summary><c>timeout_seconds</c>: Timeout of a request to the model, in seconds.</summary>
    public int? TimeoutSeconds { get; set; }

    /// <summary><c>send_values</c>: Send keys and stored values to a model on this machine.</summary>
    public bool? SendValues { get; set; }
}
