using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Node.Admission;

namespace Lattice.Cli.Commands;

/// <summary>
/// Repeats the change of an administrator's token in the tokens file of this host. A node that has lost its data knows only that file:
/// it would reject the operator's new secret, and let the former one begin an empty cluster.
/// </summary>
internal static class AdministratorSecrets
{
    /// <summary>Applies a change if the file has an administrator of that name, and says what is left to do.</summary>
    public static async Task UpdateFileAsync(Shell shell, TokenFile? file, string name, Action<TokenFile> change)
    {
        try
        {
            if (file?.Read().Any(token => token.Name == name && token is { Role: LatticeRole.Admin, RevokedAt: null }) == true)
            {
                change(file);
                await shell.Error.WriteLineAsync(
                    $"{file.Path} is changed too, for a node that loses its data. If the nodes run on several hosts, copy it to each."
                );
            }
        }
        catch (TokenFileException e)
        {
            await shell.Error.WriteLineAsync(
                $"lattice: warning: The cluster has the change, but a node that loses its data would not know it. {e.Message}"
            );
        }
    }
}
