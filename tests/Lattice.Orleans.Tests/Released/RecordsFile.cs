using System.Text;
using System.Text.Json;
using Lattice.Client;

namespace Lattice.Orleans.Tests.Released;

/// <summary>A file with records that the providers of a release have written. It omits their expiry, so that events last.</summary>
internal sealed class RecordsFile(string version, string suffix)
{
    private readonly string _path = Path.Combine(Repository.Root, "tests/Lattice.Orleans.Tests/Released", $"{version}{suffix}.jsonl");

    public bool Exists => File.Exists(_path);

    public async Task LoadIntoAsync(ILatticeClient lattice)
    {
        foreach (string text in await File.ReadAllLinesAsync(_path))
        {
            Line line = JsonSerializer.Deserialize<Line>(text)!;
            await lattice.PutAsync(Encoding.Latin1.GetBytes(line.Key), line.Value);
        }
    }

    /// <summary>Writes the records of an application. The checkout has to be that of the release.</summary>
    public async Task WriteAsync(ILatticeClient lattice, string service)
    {
        string present = typeof(LatticeGrainStates).Assembly.GetName().Version!.ToString(3);
        Assert.True(present == version, $"{_path} is missing, and version {present} cannot create it. CONTRIBUTING.md has the steps.");

        // Without its expiry, the announcement of a silo would say that the silo runs for ever.
        List<string> lines = await lattice
            .ScanPrefixAsync($"{service}/")
            .Where(found => !found.KeyText.StartsWith($"{service}/silos/", StringComparison.Ordinal))
            .Select(found => JsonSerializer.Serialize(new Line(Encoding.Latin1.GetString(found.Key.Span), found.Record.Value)))
            .ToListAsync();
        await File.WriteAllLinesAsync(_path, lines);
    }

    /// <summary>Each character of the key is one byte, because the keys of a descending index are not UTF-8.</summary>
    private sealed record Line(string Key, ReadOnlyMemory<byte> Value);
}
