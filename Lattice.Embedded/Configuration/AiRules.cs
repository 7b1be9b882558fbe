using System.Text.RegularExpressions;
using Lattice.Silo.Configuration;

namespace Lattice.Embedded.Configuration;

/// <summary>Validates <c>[ai]</c> when the node starts, because the model is first called when the node stops.</summary>
internal static partial class AiRules
{
    public static void Check(AiSettings ai, string endpoint, Action<string, string> error)
    {
        if (endpoint.Length > 0 && ai.Endpoint is not { Scheme: "http" or "https", UserInfo: "" })
        {
            error(
                "ai.endpoint",
                $"\"{endpoint}\" is not an address of the form http://HOST:PORT/PATH or https://HOST/PATH, without user and password."
            );
        }

        if (ai.ApiKeyVariable.Length > 0 && !VariableName().IsMatch(ai.ApiKeyVariable))
        {
            // The message omits the value, which may be the key.
            error(
                "ai.api_key_env",
                "this is not the name of an environment variable. Do not write the key itself into this file; put it into a "
                    + "variable and give the variable's name, for example \"OPENAI_API_KEY\"."
            );
        }

        if (ai.Provider == AiProvider.None)
        {
            return;
        }

        if (ai.Model.Length == 0)
        {
            error("ai.model", "missing; give the name of the provider's model.");
        }

        if (ai.Endpoint is null && ai.ApiKeyVariable.Length == 0 && ai.Provider is AiProvider.OpenAi or AiProvider.Anthropic)
        {
            error(
                "ai.api_key_env",
                "missing; the provider's default endpoint needs a key. Give the name of the environment variable that contains it."
            );
        }

        if (ai.ApiKeyVariable.Length > 0 && ai.Endpoint is { Scheme: "http", IsLoopback: false })
        {
            error("ai.endpoint", "the key would cross the network unencrypted. Use https, or an endpoint on this machine.");
        }
    }

    [GeneratedRegex("^[A-Za-z_][A-Za-z0-9_]*$", RegexOptions.None, 1000)]
    private static partial Regex VariableName();
}
