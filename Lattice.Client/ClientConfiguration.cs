using Microsoft.Extensions.Configuration;

namespace Lattice.Client;

/// <summary>Reads the options of a client from a section of the configuration.</summary>
internal static class ClientConfiguration
{
    private const string ConnectionString = "ConnectionString";

    /// <summary>
    /// Binds a section to the options. The section has the names of the options, and may have the gateways as
    /// <c>host:port,host:port</c>: in <c>Gateways</c>, in <c>ConnectionString</c>, or as its only value.
    /// </summary>
    /// <exception cref="ArgumentException">The section has an unknown or invalid setting.</exception>
    public static void Bind(IConfiguration configuration, LatticeClientOptions options)
    {
        ThrowIfUnknown(configuration, [.. NamesOf<LatticeClientOptions>().Except([nameof(options.LoggerFactory)]), ConnectionString]);
        ThrowIfUnknown(configuration.GetSection(nameof(options.Tls)), [.. NamesOf<LatticeTls>()]);
        ThrowIfDays(configuration.GetSection(nameof(options.RequestTimeout)));
        ThrowIfDays(configuration.GetSection(nameof(options.AttemptTimeout)));

        string[] former = [.. options.Gateways];
        try
        {
            configuration.Bind(options);
        }
        catch (InvalidOperationException e)
        {
            throw new ArgumentException($"The configuration of the Lattice client is invalid. {e.Message}", nameof(configuration), e);
        }

        if (options.Tls is { } tls && (tls.AuthorityFile.Length == 0 || (tls.CertificateFile.Length == 0) != (tls.KeyFile.Length == 0)))
        {
            throw new ArgumentException(
                "The configuration of the Lattice client is invalid. "
                    + "Tls needs AuthorityFile, and both CertificateFile and KeyFile or neither.",
                nameof(configuration)
            );
        }

        string? connection = (configuration as IConfigurationSection)?.Value ?? configuration[ConnectionString];
        if (!string.IsNullOrEmpty(connection) && configuration[nameof(options.ClusterName)] is null)
        {
            // The cluster reports its name.
            options.ClusterName = "";
        }

        // One text replaces a list from another source, for example if an environment variable overrides a file.
        if ((connection ?? configuration[nameof(options.Gateways)]) is { Length: > 0 } gateways)
        {
            options.Gateways.Clear();
            options.AddGateways(string.Join(',', [.. former, gateways]));
        }
    }

    private static IEnumerable<string> NamesOf<T>() => typeof(T).GetProperties().Select(property => property.Name);

    private static void ThrowIfUnknown(IConfiguration configuration, string[] names)
    {
        if (
            configuration.GetChildren().FirstOrDefault(child => !names.Contains(child.Key, StringComparer.OrdinalIgnoreCase)) is { } unknown
        )
        {
            throw new ArgumentException(
                $"The Lattice client has no setting '{unknown.Path}'. Settings there: "
                    + $"{string.Join(", ", names.Order(StringComparer.Ordinal))}.",
                nameof(configuration)
            );
        }
    }

    // .NET reads a number without colons as days.
    private static void ThrowIfDays(IConfigurationSection setting)
    {
        if (setting.Value is { Length: > 0 } text && !text.Contains(':', StringComparison.Ordinal))
        {
            throw new ArgumentException(
                $"'{text}' is no valid time for '{setting.Path}'. Write hours, minutes and seconds: 00:00:10 are ten seconds.",
                nameof(setting)
            );
        }
    }
}
