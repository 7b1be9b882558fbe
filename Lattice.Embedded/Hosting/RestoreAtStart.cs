using Lattice.Core.Disk;
using Lattice.Core.Startup;
using Lattice.Node.LifeCycle;
using Lattice.Silo.Configuration;

namespace Lattice.Embedded.Hosting;

/// <summary>
/// Notices an application that restores its node at every start, and so would set a cluster of one node back each time. A restore leaves
/// a file with the id of its process. That file is deleted when the node next starts without a call of the restore.
/// </summary>
internal sealed class RestoreAtStart(NodeSettings settings, IDisk disk)
{
    private const int MaxBytes = 64;

    // In place of the id, from a refusal until the next start. That may be in another process, and may ignore the refusal.
    private const string Refused = "refused";
    private const string StartedAfterRefusal = "started";

    private static readonly string ThisProcess = Guid.NewGuid().ToString("N");

    private string Mark => Path.Combine(settings.Storage.DataDirectory, "restored-at-start");

    /// <summary>Whether another process has restored the data, and the node has run with it. Only then does it have an identity.</summary>
    private bool HasRunSinceEarlierRestore =>
        disk.ReadText(Mark, MaxBytes) is { } process
        && process != ThisProcess
        && disk.Exists(Path.Combine(settings.Storage.DataDirectory, NodeIdentity.FileName));

    /// <exception cref="RestoreException">The node was restored before its last start too.</exception>
    public void RefuseRepetition()
    {
        if (HasRunSinceEarlierRestore)
        {
            disk.ReplaceText(Mark, Refused);
            throw new RestoreException(
                $"The application has restored node {settings.Node} at its last start too. A restore at every start would discard the "
                    + "writes since the backup each time. Nothing was changed. Call RestoreAsync only when an operator asks for it. "
                    + $"If this restore is intended, delete the file {Mark}, and repeat it."
            );
        }
    }

    public void NoteRestore() => disk.ReplaceText(Mark, ThisProcess);

    /// <summary>Call it before the node opens its data.</summary>
    public void NoteStart()
    {
        if (disk.ReadText(Mark, MaxBytes) == Refused)
        {
            disk.ReplaceText(Mark, StartedAfterRefusal);
        }
        else if (HasRunSinceEarlierRestore)
        {
            disk.Delete(Mark);
        }
    }
}
