using System.Globalization;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Embedded.Configuration;

/// <summary>Returns what is wrong with the connection string of a membership database; null if nothing is known to be.</summary>
internal delegate string? ConnectionCheck(MembershipSettings membership);

/// <summary>Validates the values of a configuration file or of options, and returns their settings. Reports all errors at once.</summary>
internal static class SettingsReader
{
    public static SettingsResult Read(GivenSettings values, int? node, LatticePaths paths, ConnectionCheck checkConnection)
    {
        int id = node ?? NodeOf(values.Source) ?? (values.Peers is [var first, ..] ? first.Id : 1);
        NodeSettings settings = Build(id, values, paths);
        SettingsRules.Check(settings, values, paths, checkConnection);

        string written = (string)values.Get("storage", "data_dir", id, paths);
        return values.Errors.Count > 0
            ? new SettingsResult(null, [.. values.Errors.OrderBy(error => error.Line)])
            : new SettingsResult(settings, [])
            {
                Warnings =
                [
                    .. SecurityRules.Warnings(settings),
                    .. LoopbackNameCheck.Warnings(settings),
                    .. PathWarnings(written, settings),
                ],
            };
    }

    /// <summary>Started from another directory, such a node would find no data, and a restore would put the data elsewhere.</summary>
    private static IEnumerable<string> PathWarnings(string dataDirectory, NodeSettings settings)
    {
        if (!Path.IsPathFullyQualified(dataDirectory))
        {
            yield return $"storage.data_dir: \"{dataDirectory}\" depends on the current directory, and is {settings.Storage.DataDirectory} "
                + "from here. Write an absolute path; ~ and environment variables are not expanded.";
        }
    }

    private static int? NodeOf(string path)
    {
        string name = Path.GetFileNameWithoutExtension(path);
        return
            name.StartsWith("node", StringComparison.Ordinal)
            && int.TryParse(name.AsSpan(4).TrimStart('-'), NumberStyles.None, CultureInfo.InvariantCulture, out int node)
            ? node
            : null;
    }

    private static NodeSettings Build(int node, GivenSettings values, LatticePaths paths)
    {
        object Get(string section, string key) => values.Get(section, key, node, paths);
        NodeSettings bound = SettingBinding.Bind(setting => Get(setting.Section, setting.Key));

        // A file with a connection but without a provider dates from version 0.1, whose default was SQLite.
        bool impliesSqlite = !values.Contains("membership.provider") && values.Contains("membership.connection");
        bool hasTls = bound.Security.Tls is { CertificateFile.Length: > 0, KeyFile.Length: > 0, AuthorityFile.Length: > 0 };
        long? splitBytes = values.Contains(ServerSettings.SplitKey) ? bound.Cluster.SplitBytes : null;
        NodeSettings settings = bound with
        {
            Node = node,
            File = values.Source,
            Cluster = bound.Cluster with { Peers = values.Peers },
            Membership = impliesSqlite ? bound.Membership with { Provider = MembershipProvider.Sqlite } : bound.Membership,
            Storage = bound.Storage with { DataDirectory = Path.GetFullPath(bound.Storage.DataDirectory) },
            Security = hasTls ? bound.Security : bound.Security with { Tls = null },
        };
        return settings.WithGiven(BootstrapSettings.Given(values, Get), splitBytes);
    }
}
