using Lattice.Core.Disk;
using Lattice.Core.Startup;
using Lattice.Node.LifeCycle;
using Lattice.Silo.Configuration;

namespace Lattice.Silo.Hosting;

/// <summary>
/// Notices an application that restores its node at every start, and so would set a cluster of one node back each time. A restore leaves
/// a file with the id of its process. A start in another process deletes that file.
/// </summary>
internal sealed class RestoreAtStart(NodeSettings settings, IDisk disk)
{
    private const int MaxBytes = 64;

    private static readonly string ThisProcess = Guid.NewGuid().ToString("N");

    private string Mark => Path.Combine(settings.Storage.DataDirectory, "restored-at-start");

    private bool IsOfAnotherProcess => disk.ReadText(Mark, MaxBytes) is { } process && process != ThisProcess;

    /// <exception cref="RestoreException">The process that has last run the node had restored it too.</exception>
    public void RefuseRepetition()
    {
        // Restored data has no identity until the node starts with it.
        if (IsOfAnotherProcess && disk.Exists(Path.Combine(settings.Storage.DataDirectory, NodeIdentity.FileName)))
        {
            throw new RestoreException(
                $"The application has restored node {settings.Node} at its last start too. A restore at every start would discard the "
                    + "writes since the backup each time. Nothing was changed. Call RestoreAsync only when an operator asks for it. "
                    + $"If this restore is intended, delete the file {Mark}, and repeat it."
            );
        }
    }

    public void NoteRestore() => disk.ReplaceText(Mark, ThisProcess);

    public void NoteStart()
    {
        if (IsOfAnotherProcess)
        {
            disk.Delete(Mark);
        }
    }
}
