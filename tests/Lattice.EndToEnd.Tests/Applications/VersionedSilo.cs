using System.Diagnostics;
using System.Text.Json;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Applications;

/// <summary>A process of <c>Lattice.VersionedApplication</c>.</summary>
internal sealed class VersionedSilo : IDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private static readonly HttpClient Http = new();

    private readonly Uri _address = new($"http://127.0.0.1:{Ports.Free()}");
    private readonly LongProcess _process;

    public VersionedSilo(string program, string gateway, params string[] settings) =>
        _process = new LongProcess(
            new ProcessStartInfo(program, [$"--Gateway={gateway}", $"--SiloPort={Ports.Free()}", $"--urls={_address}", .. settings])
        );

    public string Output => _process.Output;

    /// <summary>Builds a version from the packages, and returns the path of its program.</summary>
    /// <param name="user">Has the packages of this checkout.</param>
    /// <param name="orleans">The version of Orleans.</param>
    /// <param name="symbol">Chooses the version of the application.</param>
    /// <param name="release">The former release whose packages it uses instead; null if none.</param>
    public static string Build(PackageUser user, string orleans, string symbol, string? release = null)
    {
        string folder = user.Folder($"{orleans}-{symbol}{release}");
        string feed = release is null ? "" : LatticeBinary.Build($"{release}-packages");
        foreach (string source in Directory.GetFiles(Path.Combine(Repository.Root, "tests", "Lattice.VersionedApplication"), "*.cs"))
        {
            File.Copy(source, Path.Combine(folder, Path.GetFileName(source)));
        }

        File.WriteAllText(
            Path.Combine(folder, "Club.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <DefineConstants>{symbol}</DefineConstants>
                <RestoreAdditionalProjectSources>{feed}</RestoreAdditionalProjectSources>
                <RunAnalyzers>false</RunAnalyzers>
                <ServerGarbageCollection>false</ServerGarbageCollection>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="LatticeKv.Orleans" Version="{(release is null ? "*" : $"[{release}]")}" />
                <PackageReference Include="Microsoft.Orleans.Server" Version="{orleans}" />
              </ItemGroup>
            </Project>
            """
        );
        user.Run("dotnet", "build", folder, "--output", Path.Combine(folder, "out")).AssertSucceeded();
        return Path.Combine(folder, "out", "Club");
    }

    /// <summary>Returns null if the call fails.</summary>
    public async Task<string?> TryAsync(string path)
    {
        try
        {
            return await Http.GetStringAsync(new Uri(_address, path));
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    /// <summary>Repeats a call until it succeeds.</summary>
    public async Task<string> CallAsync(string path)
    {
        try
        {
            return (await Eventually.HoldsAsync(() => TryAsync(path), answer => answer is not null, Timeout, path))!;
        }
        catch (TimeoutException e)
        {
            throw new TimeoutException($"{e.Message} The silo has printed:\n{Output}", e);
        }
    }

    public async Task<T> ReadAsync<T>(string path) => JsonSerializer.Deserialize<T>(await CallAsync(path), JsonSerializerOptions.Web)!;

    public void Dispose() => _process.Dispose();
}
