using System.Globalization;
using System.Text;
using Aspire.Hosting.ApplicationModel;

namespace Lattice.Aspire.Hosting;

/// <summary>Writes a node's configuration file.</summary>
internal static class NodeConfiguration
{
    /// <summary>Writes the file, readable only for this user.</summary>
    public static async Task WriteAsync(LatticeNodeResource node, CancellationToken cancellation)
    {
        string path = node.Cluster.Folder.ConfigurationOf(node.Id);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        string text = await GenerateAsync(node, cancellation).ConfigureAwait(false);
        var file = new StreamWriter(path, options);
        await using (file.ConfigureAwait(false))
        {
            await file.WriteAsync(text.AsMemory(), cancellation).ConfigureAwait(false);
        }
    }

    private static async Task<string> GenerateAsync(LatticeNodeResource node, CancellationToken cancellation)
    {
        var settings = new Dictionary<string, object>(node.Cluster.Settings, StringComparer.Ordinal)
        {
            ["metrics.address"] = AddressOf(node.Metrics),
            ["http.address"] = AddressOf(node.Http),
        };
        var text = new StringBuilder("# The AppHost replaces this file at each start of the node.\n");
        foreach (
            IGrouping<string, KeyValuePair<string, object>> section in settings.GroupBy(s => s.Key.Split('.')[0], StringComparer.Ordinal)
        )
        {
            text.Append(CultureInfo.InvariantCulture, $"\n[{section.Key}]\n");
            foreach ((string key, object value) in section)
            {
                string literal = await LiteralAsync(value, cancellation).ConfigureAwait(false);
                text.Append(CultureInfo.InvariantCulture, $"{key[(section.Key.Length + 1)..]} = {literal}\n");
            }
        }

        foreach (LatticeNodeResource peer in node.Cluster.Nodes)
        {
            text.Append(
                CultureInfo.InvariantCulture,
                $"""

                [[cluster.peers]]
                id = {peer.Id}
                address = {Quote(AddressOf(peer.Silo))}
                gateway = {Quote(AddressOf(peer.Gateway))}

                """
            );
        }

        return text.ToString();
    }

    // Nodes listen without a proxy, so the port of the model is the node's own.
    private static string AddressOf(EndpointReference endpoint)
    {
        EndpointAnnotation annotation = endpoint.EndpointAnnotation;
        return string.Create(CultureInfo.InvariantCulture, $"{annotation.TargetHost}:{annotation.Port}");
    }

    private static async ValueTask<string> LiteralAsync(object value, CancellationToken cancellation) =>
        value switch
        {
            bool flag => flag ? "true" : "false",
            int number => number.ToString(CultureInfo.InvariantCulture),
            IValueProvider provider => Quote(await provider.GetValueAsync(cancellation).ConfigureAwait(false) ?? ""),
            _ => Quote((string)value),
        };

    private static string Quote(string text) =>
        $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
