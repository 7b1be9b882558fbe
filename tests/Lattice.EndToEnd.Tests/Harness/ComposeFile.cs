using System.Text.Json.Nodes;
using YamlDotNet.Core;
using YamlDotNet.Serialization;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary><c>deploy/container/compose.yaml</c>.</summary>
internal static class ComposeFile
{
    /// <summary>Returns its content, with the anchors merged.</summary>
    public static JsonObject Read()
    {
        using StreamReader file = File.OpenText(Path.Combine(Repository.Root, "deploy/container/compose.yaml"));
        object yaml = new DeserializerBuilder().Build().Deserialize<object>(new MergingParser(new Parser(file)))!;
        return JsonNode.Parse(new SerializerBuilder().JsonCompatible().Build().Serialize(yaml))!.AsObject();
    }
}
