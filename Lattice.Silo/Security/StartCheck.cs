using Lattice.Core.Catalog;
using Lattice.Embedded.Configuration;
using Lattice.Embedded.Hosting;
using Lattice.Embedded.Security;
using Lattice.Silo.Configuration;

namespace Lattice.Silo.Security;

/// <summary>Checks valid settings against the files of this machine, as a start would, for <c>lattice config validate</c>.</summary>
public sealed class StartCheck(NodeSettings settings)
{
    private readonly SystemCatalog? _layout = ClusterLayoutFile.TryRead(settings);

    /// <summary>The files that the node reads besides its configuration.</summary>
    public IEnumerable<string> Files =>
        [.. SecurityFileCheck.Files(settings.Security).Select(file => file.Path), .. settings.Archive.Files, .. settings.Standby.Files];

    /// <summary>Whether the node would refuse to start, because other machines can reach it and it has no tokens.</summary>
    public bool IsExposed => Exposure.FindRefusal(settings) is not null;

    /// <summary>Returns what would prevent a start.</summary>
    public IEnumerable<string> FindErrors() =>
        [
            .. Exposure.FindRefusal(settings) is { } refusal ? [refusal] : (string[])[],
            .. BootstrapSettings.Conflicts(settings, _layout),
            .. SecurityFileCheck.Errors(settings.Security),
            .. settings.Archive.KeyErrors(),
            .. settings.Standby.KeyErrors(),
        ];

    /// <summary>Returns settings without an effect, credentials that expire soon, and files that are missing.</summary>
    public IEnumerable<string> FindWarnings(DateTimeOffset now) =>
        [
            .. _layout is null ? [] : BootstrapSettings.Ineffective(settings, _layout),
            .. SecurityFileCheck.Warnings(settings.Security, now),
            .. settings.Archive.MissingFiles(),
            .. settings.Standby.MissingFiles(),
        ];
}
