using Lattice.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Orleans.Hosting;

/// <summary>Reads a provider's options from its section of the configuration.</summary>
internal static class ProviderConfiguration
{
    /// <summary>
    /// Binds the section to the options. Like the providers of Orleans, it also understands <c>ConnectionString</c>,
    /// <c>ConnectionName</c> and <c>ServiceKey</c>. Aspire sets only the last one, and a connection string with the same name.
    /// </summary>
    public static void BindProvider<TOptions>(this IServiceCollection services, string? name, IConfigurationSection section)
        where TOptions : LatticeProviderOptions =>
        services
            .AddOptions<TOptions>(name)
            .Configure<IServiceProvider>(
                (options, provided) =>
                {
                    string[] gateways = GatewaysOf(section, provided);
                    if (gateways.Length > 0)
                    {
                        // The cluster reports its name, unless the section has one.
                        options.Client = new LatticeClientOptions { ClusterName = "" };
                    }

                    section.Bind(options);
                    foreach (string gateway in gateways)
                    {
                        options.Client!.Gateways.Add(gateway);
                    }
                }
            );

    private static string[] GatewaysOf(IConfigurationSection section, IServiceProvider services)
    {
        string? connection = section["ConnectionString"];
        if (string.IsNullOrEmpty(connection))
        {
            string? key = section["ServiceKey"];
            string? name = section["ConnectionName"]
                ?? (string.IsNullOrEmpty(key) || ApplicationClient.Find(services, key) is not null ? null : key);
            connection = name is null ? null : services.GetRequiredService<IConfiguration>().GetConnectionString(name);
        }

        return connection?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];
    }
}
