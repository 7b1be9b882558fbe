using System.Diagnostics;
using Lattice.Silo.Configuration;

namespace Lattice.Etcd.Tests;

[Full(Part.Etcd)]
public sealed class LoadingTests
{
    [Fact]
    public async Task A_node_without_the_endpoint_loads_the_layer_only_when_it_is_used()
    {
        using var folder = new TestFolder();
        await using var cluster = new InProcessCluster(nodes: 1);
        await File.WriteAllTextAsync(folder.File("node1.toml"), SettingsPrinter.Print(cluster.Settings(1)));

        // Not the single file, whose assemblies have no names in the memory map.
        string output = AppContext.BaseDirectory.Replace("/tests/Lattice.Etcd.Tests/", "/Lattice.Cli/", StringComparison.Ordinal);
        string[] arguments = [Path.Combine(output, "lattice.dll"), "start", "1", folder.File("node1.toml")];
        var start = new ProcessStartInfo("dotnet", arguments)
        {
            RedirectStandardOutput = true,
            Environment = { ["LATTICE_ROOT"] = folder.Path },
        };
        using Process node = Process.Start(start)!;
        try
        {
            node.BeginOutputReadLine();
            await using Client.LatticeClient client = await Eventually.HoldsAsync(
                () => cluster.ConnectAsync(),
                _ => true,
                Deadline,
                "it starts"
            );
            await client.PutAsync("key", "value");
            await client.Administration.StatusAsync();

            Assert.DoesNotMatch(@"/(Lattice\.Etcd|Google\.Protobuf|Grpc[\w.]*)\.dll", await File.ReadAllTextAsync($"/proc/{node.Id}/maps"));
            Assert.Null(await client.Etcd.GetAsync("key"));
            Assert.Contains("/Lattice.Etcd.dll", await File.ReadAllTextAsync($"/proc/{node.Id}/maps"), StringComparison.Ordinal);
        }
        finally
        {
            node.Kill();
            await node.WaitForExitAsync();
        }
    }
}
