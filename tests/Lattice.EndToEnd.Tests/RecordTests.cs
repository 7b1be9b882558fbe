using System.Text.Json;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>Commands on single records.</summary>
[Collection(OneNode.Shared)]
[Full(Part.Commands)]
[Promise]
public sealed class RecordTests(OneNode shared)
{
    private readonly TestCluster _cluster = shared.Cluster;

    [Fact]
    public void A_value_is_set_only_if_the_record_is_as_expected()
    {
        _cluster.Run("cas", "cas/key", "first", "--absent").AssertSucceeded();
        Refused("first", "cas", "cas/key", "other", "--absent");
        _cluster.Run("cas", "cas/key", "second", "--value", "first").AssertSucceeded();
        Refused("second", "cas", "cas/key", "other", "--value", "first");

        ulong revision = JsonElement.Parse(_cluster.Run("get", "cas/key", "--json").Output).GetProperty("revision").GetUInt64();
        _cluster.Run("cas", "cas/key", "third", "--revision", $"{revision}").AssertSucceeded();
        Refused("third", "cas", "cas/key", "other", "--revision", $"{revision}");
        Assert.Equal("third", _cluster.Run("get", "cas/key").Output);

        void Refused(string present, params string[] command)
        {
            ProcessResult refused = _cluster.Run(command);
            Assert.True(refused.ExitCode == 1 && refused.Output.Contains(present, StringComparison.Ordinal), refused.ToString());
        }
    }

    [Fact]
    public void A_key_of_any_bytes_can_be_given_in_base64()
    {
        const string Key = "YmluYXJ5L/8A";
        _cluster.Run("put", Key, "bytes", "--key-base64").AssertSucceeded();

        Assert.Equal("bytes", _cluster.Run("get", Key, "--key-base64").Output);
        Assert.Equal(1, _cluster.Run("get", Key).ExitCode);
        Assert.Equal(Key, JsonElement.Parse(_cluster.Run("scan", "binary/", "--json").Output).GetProperty("keyBase64").GetString());
        _cluster.Run("delete", Key, "--key-base64").AssertSucceeded();
        Assert.Equal("", _cluster.Run("scan", "binary/").Output);
        Assert.Equal(64, _cluster.Run("get", "not base64", "--key-base64").ExitCode);
    }
}
