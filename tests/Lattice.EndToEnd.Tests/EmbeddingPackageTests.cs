using System.Text.Json;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>Applications outside the checkout run a node, with the package LatticeKv.Embedded or LatticeKv.Hosting.</summary>
[Full(Part.Packages)]
public sealed class EmbeddingPackageTests : IDisposable
{
    private const string CountedToTen = "Counter 'visits' is 10";

    // It names no type of LatticeKv.Hosting. Its arguments are a data directory and three free ports.
    private const string ProgramWithHttp = """
        using System.Net;
        using Lattice.Client;
        using Microsoft.Extensions.DependencyInjection;
        using Microsoft.Extensions.Hosting;

        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.UseOrleans(silo => silo
            .ConfigureEndpoints(IPAddress.Loopback, int.Parse(args[1]), int.Parse(args[2]))
            .AddLattice(options => (options.DataDirectory, options.Http.Address) = (args[0], $"127.0.0.1:{args[3]}")));
        builder.Services.AddLatticeClient();
        using IHost host = builder.Build();
        await host.StartAsync();
        await host.Services.GetRequiredService<LatticeClient>().PutAsync("greeting", "hello");
        Console.WriteLine(await new HttpClient().GetStringAsync($"http://127.0.0.1:{args[3]}/v1/records/greeting"));
        await host.StopAsync();
        """;

    private readonly PackageUser _user = new();

    public void Dispose() => _user.Dispose();

    [Fact]
    public void The_lean_package_runs_a_node_without_AspNet_and_adds_at_most_fifteen_packages_to_Orleans()
    {
        string orleans = _user.NewApplication("orleans", "", "Microsoft.Orleans.Server");
        string application = _user.NewSample("EmbeddedGrains", "LatticeKv.Embedded");

        string output = Build(application);

        string[] added = [.. PackagesOf(application).Except(PackagesOf(orleans))];
        Assert.True(added.Length is > 0 and <= 15, $"{added.Length} packages: {string.Join(", ", added)}");
        string frameworks = File.ReadAllText(Path.Combine(output, "EmbeddedGrains.runtimeconfig.json"));
        Assert.DoesNotContain("AspNetCore", frameworks, StringComparison.Ordinal);
        Assert.Contains(CountedToTen, Run(Path.Combine(output, "EmbeddedGrains")), StringComparison.Ordinal);
    }

    [Fact]
    public void An_option_of_the_server_names_the_missing_package_and_works_once_that_is_added()
    {
        string application = _user.NewApplication("api", ProgramWithHttp, "LatticeKv.Embedded");
        string[] arguments = [_user.Folder("data"), $"{Ports.Free()}", $"{Ports.Free()}", $"{Ports.Free()}"];

        ProcessResult refused = _user.Run(Path.Combine(Build(application), "api"), arguments);
        _user.Run("dotnet", "add", application, "package", "LatticeKv.Hosting").AssertSucceeded();

        Assert.Contains("Http.Address. Run 'dotnet add package LatticeKv.Hosting'", refused.Errors, StringComparison.Ordinal);
        Assert.Equal("hello\n", Run(Path.Combine(Build(application), "api"), arguments));
    }

    private static string[] PackagesOf(string application)
    {
        using var assets = JsonDocument.Parse(File.ReadAllText(Path.Combine(application, "obj", "project.assets.json")));
        return [.. assets.RootElement.GetProperty("libraries").EnumerateObject().Select(package => package.Name.Split('/')[0])];
    }

    /// <summary>Returns the folder with the program.</summary>
    private string Build(string application)
    {
        string output = Path.Combine(application, "bin", "program");
        _user.Run("dotnet", "build", application, "--output", output).AssertSucceeded();
        return output;
    }

    private string Run(string program, params string[] arguments)
    {
        ProcessResult result = _user.Run(program, arguments);
        result.AssertSucceeded();
        return result.Output;
    }
}
