using System.Security.Cryptography;
using System.Text.Json;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Archives;

internal static class ArchiveCommands
{
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    public static string WriteKey(string file)
    {
        File.WriteAllText(file, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)) + "\n");
        return file;
    }

    public static string Settings(string target, string keyFile) => $"[archive]\ntarget = \"{target}\"\nkey_file = \"{keyFile}\"";

    public static string Text(DateTimeOffset time) => time.ToString("O");

    public static JsonElement ArchiveStatus(this TestCluster cluster) =>
        cluster.Status("--json").Output is ['{', ..] json && JsonElement.Parse(json).TryGetProperty("archive", out JsonElement archive)
            ? archive
            : JsonElement.Parse("{ \"failures\": [] }");

    /// <summary>Waits until the status says that a moment can be restored. Writes meanwhile: an idle cluster would take a minute.</summary>
    public static void WaitForArchive(this TestCluster cluster, DateTimeOffset moment) =>
        Eventually.Holds(
            () =>
            {
                cluster.Run("put", "tick", "");
                return cluster.ArchiveStatus();
            },
            archive => archive.TryGetProperty("until", out JsonElement until) && until.GetDateTimeOffset() >= moment,
            Deadline,
            cluster.Logs
        );

    public static string Succeed(this TestCluster cluster, params string[] arguments)
    {
        ProcessResult result = cluster.Run(arguments);
        result.AssertSucceeded();
        return result.Output;
    }
}
