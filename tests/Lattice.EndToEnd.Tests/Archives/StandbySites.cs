using System.Text.Json;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.EndToEnd.Tests.Released;
using static Lattice.EndToEnd.Tests.Archives.ArchiveCommands;

namespace Lattice.EndToEnd.Tests.Archives;

/// <summary>A healthy primary, and the nodes of its standby, which are not started yet. Each site has an archive of its own.</summary>
internal sealed class StandbySites : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly string _targets;

    /// <summary>
    /// Without <paramref name="targets"/>, the archives are in a directory. <paramref name="prepare"/> gets each site.
    /// With <paramref name="olderData"/>, the primary runs the last release on that data, and so has the data's feature level.
    /// </summary>
    public StandbySites(
        int primaryNodes,
        int standbyNodes,
        string extra = "",
        string? targets = null,
        Action<TestCluster>? prepare = null,
        ReleasedData? olderData = null
    )
    {
        _targets = targets ?? _folder.Path;
        Array.ForEach(["west", "east"], site => Directory.CreateDirectory(_folder.File(site)));
        WriteKey(KeyFile);
        string? name = olderData is null ? null : ReleasedData.ClusterName;
        West = new TestCluster(primaryNodes, $"{extra}\n{ArchiveOf("west")}", shards: 2, name);
        olderData?.Unpack(Path.GetDirectoryName(West.DataOf(1))!);
        East = new TestCluster(standbyNodes, $"{extra}\n{ArchiveOf("east")}", name: West.Name);
        prepare?.Invoke(West);
        prepare?.Invoke(East);
        Follow(East, "west");
        West.StartAll(olderData is null ? null : LatticeBinary.Build("0.6.0"));
        West.WaitUntilHealthy(Deadline);
    }

    /// <summary>The first primary.</summary>
    public TestCluster West { get; }

    public TestCluster East { get; }

    public string KeyFile => _folder.File("key");

    public static JsonElement[] NodesOf(TestCluster standby) =>
        standby.Run("status", "--json").Output is ['{', ..] json && JsonElement.Parse(json).TryGetProperty("standby", out JsonElement nodes)
            ? [.. nodes.EnumerateArray()]
            : [];

    /// <summary>
    /// Waits until each node of a standby has every write until a moment, and can be promoted: the first snapshot of a new cluster may be
    /// older than its history. An idle primary would take a minute.
    /// </summary>
    public static void WaitForStandby(TestCluster standby, TestCluster primary, DateTimeOffset moment) =>
        Eventually.Holds(
            () =>
            {
                primary.Run("put", "tick", "");
                return NodesOf(standby);
            },
            nodes => nodes.Count(node => HasReached(node, moment) && node.GetProperty("promotable").GetBoolean()) == standby.Nodes.Count,
            Deadline,
            standby.Logs
        );

    public static void Kill(TestCluster site) => site.Nodes.ToList().ForEach(node => site[node].Kill());

    public string TargetOf(string site) => $"{_targets}/{site}";

    /// <summary>Gives the nodes of a site a source for their next start.</summary>
    public void Follow(TestCluster site, string other, int delayMinutes = 0)
    {
        foreach (int node in site.Nodes)
        {
            File.AppendAllText(
                site.ConfigurationOf(node),
                $"\n[standby]\nsource = \"{TargetOf(other)}\"\nkey_file = \"{KeyFile}\"\ndelay_minutes = {delayMinutes}\n"
            );
        }
    }

    public LatticeClientOptions OptionsOfBoth()
    {
        LatticeClientOptions options = West.ClientOptions();
        East.Gateways.ToList().ForEach(options.Gateways.Add);
        options.RequestTimeout = Deadline;
        return options;
    }

    public void Dispose()
    {
        West.Dispose();
        East.Dispose();
        _folder.Dispose();
    }

    private static bool HasReached(JsonElement node, DateTimeOffset moment) =>
        node.TryGetProperty("until", out JsonElement until) && until.GetDateTimeOffset() >= moment;

    private string ArchiveOf(string site) => $"{Settings(TargetOf(site), KeyFile)}\ninterval_seconds = 1";
}
