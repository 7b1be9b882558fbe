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

    public VersionedSilo(string program, string gateway) =>
        _process = new LongProcess(
            new ProcessStartInfo(program, [$"--Gateway={gateway}", $"--SiloPort={Ports.Free()}", $"--urls={_address}"])
        );

    public string Output => _process.Output;

    /// <summary>Builds a version from the packages, and returns the path of its program.</summary>
    public static string Build(PackageUser user, string orleans, string symbol)
    {
        string folder = user.Folder($"{orleans}-{symbol}");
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
                <RunAnalyzers>false</RunAnalyzers>
                <ServerGarbageCollection>false</ServerGarbageCollection>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="LatticeKv.Orleans" Version="*" />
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
    public async Task<string> CallAsync(string path) =>
        (await Eventually.HoldsAsync(() => TryAsync(path), answer => answer is not null, Timeout, path))!;

    public async Task<T> ReadAsync<T>(string path) => JsonSerializer.Deserialize<T>(await CallAsync(path), JsonSerializerOptions.Web)!;

    public void Dispose() => _process.Dispose();
}
