using Lattice.Client;
using Lattice.Embedded.Embedding;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace Lattice.Cluster.Tests.Embedding;

/// <summary>Configurations of an embedded node with which an application would not find its data again.</summary>
public sealed class HiddenDataTests
{
    [Theory]
    [InlineData("Production", 1)]
    [InlineData("Development", 0)]
    public async Task A_node_without_a_data_directory_warns_outside_of_development(string environment, int warnings)
    {
        using var log = new RecordedLog();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment });
        builder.Logging.AddProvider(log);
        using IHost host = builder.UseOrleans(silo => silo.AddLattice()).Build();

        // The start of the whole host would write into the user's folder.
        await host.Services.GetRequiredService<DevelopmentFolderWarning>().StartAsync(CancellationToken.None);

        Assert.Equal(
            warnings,
            log.Entries.Count(entry => entry.Contains("node-1, which is meant for development", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData("", false, false)]
    [InlineData("DOTNET_RUNNING_IN_CONTAINER", false, true)]
    [InlineData("KUBERNETES_SERVICE_HOST", false, true)]
    [InlineData("/.dockerenv", false, true)]
    [InlineData("/run/.containerenv", false, true)]
    [InlineData("container", false, true)]
    [InlineData("/.dockerenv Development CI", false, true)]
    [InlineData("/.dockerenv DOTNET_RUNNING_IN_CONTAINER", true, true)]
    [InlineData("KUBERNETES_SERVICE_HOST", true, true)]
    [InlineData("/.dockerenv", true, false)]
    [InlineData("DOTNET_RUNNING_IN_CONTAINER Development", true, false)]
    [InlineData("DOTNET_RUNNING_IN_CONTAINER REMOTE_CONTAINERS", true, false)]
    [InlineData("DOTNET_RUNNING_IN_CONTAINER CI", true, false)]
    public void A_node_without_a_data_directory_is_refused_in_a_deployed_container(string signs, bool isInBuildFolder, bool isRefused)
    {
        string[] present = signs.Split(' ');
        string folder = isInBuildFolder ? AppContext.BaseDirectory : Path.GetTempPath();
        var process = new ProcessSurroundings(name => present.Contains(name) ? "true" : null, present.Contains, folder);
        string environment = present.Contains("Development") ? "Development" : "Production";
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment });
        builder.Services.AddSingleton(process);
        using IHost host = builder.UseOrleans(silo => silo.AddLattice()).Build();
        IConfigurationValidator check = host.Services.GetServices<IConfigurationValidator>().OfType<ContainerFolderValidator>().Single();

        Exception? refusal = Record.Exception(check.ValidateConfiguration);

        Assert.Equal(isRefused, refusal?.Message.Contains("needs a DataDirectory in a container", StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task A_configuration_file_does_not_hide_the_states_of_the_service_id_that_it_replaces()
    {
        using var log = new RecordedLog();
        await using var cluster = new InProcessCluster(nodes: 1);
        await using (Application withoutStates = await StartAsync())
        {
            Assert.Single(log.Entries, entry => entry.Contains("replaces the ServiceId 'shop'", StringComparison.Ordinal));
            await withoutStates.Services.GetRequiredService<LatticeClient>().PutAsync("shop/state/cart/cart/ann", "{}");
        }

        Exception refused = await Assert.ThrowsAnyAsync<Exception>(StartAsync);

        Assert.Contains("has states only for 'shop'", $"{refused}", StringComparison.Ordinal);

        Task<Application> StartAsync() =>
            Application.StartAsync(silo =>
                silo.ConfigureLogging(logging => logging.AddProvider(log).SetMinimumLevel(LogLevel.Warning))
                    .Configure<ClusterOptions>(o => o.ServiceId = "shop")
                    .AddLattice(cluster.Settings(1))
                    .Services.AddLatticeClient(o => o.RequestTimeout = TimeSpan.FromSeconds(60))
            );
    }
}
