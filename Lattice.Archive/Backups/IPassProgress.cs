namespace Lattice.Archive.Backups;

/// <summary>Follows a backup or a restore, which passes over its data several times.</summary>
public interface IPassProgress
{
    /// <summary>Ends the previous pass.</summary>
    /// <param name="pass">What the next one does, such as "Reading the backup".</param>
    /// <param name="expectedBytes">Its estimated length; 0: unknown.</param>
    void Begin(string pass, long expectedBytes = 0);

    /// <summary>Takes the bytes that the pass has handled so far.</summary>
    void Report(long bytes);
}
