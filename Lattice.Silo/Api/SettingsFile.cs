using Lattice.Embedded.Configuration;
using Lattice.Node.Settings;

namespace Lattice.Silo.Configuration;

/// <summary>Reads and validates configuration files. Reports all errors at once.</summary>
public static class SettingsFile
{
    /// <summary>Reads and validates a file.</summary>
    /// <param name="path">Path of the file.</param>
    /// <param name="node">Node id; null: from the file's name (<c>nodeN.toml</c>), else the first peer.</param>
    /// <param name="paths">Default locations of files.</param>
    public static SettingsResult Load(string path, int? node, LatticePaths paths)
    {
        string text;
        try
        {
            text = BoundedInput.ReadText(path);
        }
        catch (UnauthorizedAccessException)
        {
            return new SettingsResult(
                null,
                [
                    new SettingsError(
                        path,
                        0,
                        "",
                        $"the user {Environment.UserName} may not read the file. Use sudo, or give the group 'lattice' read "
                            + "access (chgrp lattice, chmod 640) and add the user to the group (usermod -aG lattice "
                            + $"{Environment.UserName})."
                    ),
                ]
            );
        }
        catch (InputFileException e)
        {
            return new SettingsResult(null, [new SettingsError(path, 0, "", e.Message)]);
        }
        catch (IOException e)
        {
            return new SettingsResult(
                null,
                [
                    new SettingsError(
                        path,
                        0,
                        "",
                        $"the file cannot be read ({e.Message}). 'lattice config generate {node ?? 1} {path}' writes a file "
                            + "with every key and its default."
                    ),
                ]
            );
        }

        return Parse(text, path, node, paths);
    }

    /// <summary>Parses and validates the text of a file.</summary>
    public static SettingsResult Parse(string text, string path, int? node, LatticePaths paths) =>
        SettingsReader.Read(TomlSettings.Read(TomlParser.Parse(text), path), node, paths, ConnectionText.FindMistake);
}
