using System.Text.Json.Nodes;
using YamlDotNet.Serialization;

namespace Lattice.EndToEnd.Tests.Kubernetes;

/// <summary>The objects of <c>deploy/kubernetes/lattice.yaml</c>, and the commands in its header.</summary>
internal static class Manifest
{
    private static readonly string Text = File.ReadAllText(Path.Combine(Repository.Root, "deploy/kubernetes/lattice.yaml"));

    private static readonly List<JsonNode> Objects = [.. Text.Split("\n---\n").Select(Parse)];

    /// <summary>The commands that set up the cluster, in their order.</summary>
    public static string SetUp { get; } =
        string.Join('\n', Text.Split('\n').SkipWhile(l => !IsCommand(l)).TakeWhile(IsCommand).Select(l => l[4..]));

    public static JsonNode StatefulSet => Spec("StatefulSet");

    public static JsonNode Pod => StatefulSet["template"]!["spec"]!;

    /// <summary>The only container.</summary>
    public static JsonNode Container => Assert.Single(Pod["containers"]!.AsArray())!;

    /// <summary>The pods' ports by name.</summary>
    public static Dictionary<string, string> Ports =>
        Container["ports"]!.AsArray().ToDictionary(p => Word(p!["name"]), p => Word(p!["containerPort"]), StringComparer.Ordinal);

    public static JsonNode Spec(string kind) => Assert.Single(Objects, o => Word(o["kind"]) == kind)["spec"]!;

    public static string NameOf(string kind) => Word(Assert.Single(Objects, o => Word(o["kind"]) == kind)["metadata"]!["name"]);

    /// <summary>A value that must exist.</summary>
    public static string Word(JsonNode? value) => value!.GetValue<string>();

    /// <summary>All values of a key at any depth below a node.</summary>
    public static IEnumerable<JsonNode> All(JsonNode? below, string key) =>
        below switch
        {
            JsonObject fields => fields.SelectMany(f => f.Key == key ? [f.Value!] : All(f.Value, key)),
            JsonArray items => items.SelectMany(i => All(i, key)),
            _ => [],
        };

    private static bool IsCommand(string line) => line.StartsWith("#   ", StringComparison.Ordinal);

    private static JsonNode Parse(string yaml) =>
        JsonNode.Parse(
            new SerializerBuilder().JsonCompatible().Build().Serialize(new DeserializerBuilder().Build().Deserialize<object>(yaml))
        )!;
}
