using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using Lattice.Core.Disk;

namespace Lattice.Core.Reports;

/// <summary>The report in a node's data directory. The node does not start while this file exists. Written atomically.</summary>
public static class DivergenceReportFile
{
    /// <summary>Name of the file.</summary>
    public const string FileName = "divergence-report.json";

    private const int MaxBytes = 256 << 20;

    /// <summary>
    /// Writes the report durably, replacing an existing one. Only under the default name, in a data directory, it keeps the node
    /// from starting.
    /// </summary>
    public static void Write(IDisk disk, string directory, DivergenceReport report, string name = FileName) =>
        disk.ReplaceText(Path.Combine(directory, name), DivergenceReportJson.Write(report) + "\n");

    /// <param name="mistake">Why the report cannot be read, and what to do.</param>
    public static bool TryRead(
        IDisk disk,
        string path,
        [NotNullWhen(true)] out DivergenceReport? report,
        [NotNullWhen(false)] out string? mistake
    )
    {
        report = null;
        if (!disk.Exists(path))
        {
            mistake =
                $"There is no divergence report {path}. A node that halts with a wrong state writes {FileName} to its data directory.";
            return false;
        }

        try
        {
            string json = ReadText(disk, path);
            int version = VersionOf(json);
            if (version > DivergenceReport.CurrentSchemaVersion)
            {
                mistake =
                    $"The divergence report {path} has schema version {version}, and this version of Lattice reads up to "
                    + $"{DivergenceReport.CurrentSchemaVersion}. Read it with the version of Lattice that wrote it, or a newer one.";
                return false;
            }

            report = DivergenceReportJson.Read<DivergenceReport>(json);
            mistake = null;
            return true;
        }
        catch (JsonException e)
        {
            mistake =
                $"The file {path} is not a divergence report, or was modified: {e.Message} "
                + "Copy it from the node's data directory again, or restore it from a backup.";
            return false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            mistake = $"The divergence report {path} cannot be read: {e.Message}";
            return false;
        }
    }

    private static string ReadText(IDisk disk, string path)
    {
        using IDiskFile file = disk.Open(path, DiskFileMode.Read);
        if (file.Length > MaxBytes)
        {
            throw new JsonException($"It has {file.Length} bytes; the maximum is {MaxBytes}.");
        }

        byte[] content = new byte[file.Length];
        int read = file.Read(0, content);
        return Encoding.UTF8.GetString(content, 0, read);
    }

    private static int VersionOf(string json)
    {
        using JsonDocument document = JsonDocument.Parse(json);
        return
            document.RootElement.ValueKind == JsonValueKind.Object
            && document.RootElement.TryGetProperty("schemaVersion", out JsonElement version)
            && version.TryGetInt32(out int number)
            && number > 0
            ? number
            : throw new JsonException("It has no valid schemaVersion.");
    }
}
