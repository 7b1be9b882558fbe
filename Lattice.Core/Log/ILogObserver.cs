namespace Lattice.Core.Log;

/// <summary>
/// Receives the events of <see cref="LogWriter"/>. Called on its thread, between two flushes: implementations must return
/// quickly.
/// </summary>
internal interface ILogObserver
{
    /// <summary>Records up to <paramref name="durableSequence"/> are durable.</summary>
    void Flushed(long durableSequence);

    /// <summary>Reports the size and the duration of a flush.</summary>
    /// <param name="write">Duration of the write.</param>
    /// <param name="sync">Duration of <c>fdatasync</c>; zero if the flush did not sync.</param>
    void Measured(LogFlush flush, TimeSpan write, TimeSpan sync);

    /// <summary>The disk is full: no records become durable until <see cref="DiskAvailable"/>. Reported once.</summary>
    void Full(string message);

    /// <summary>The disk has free space again, and the pending records are written.</summary>
    void DiskAvailable();

    /// <summary>The log has failed permanently and the writer has ended: the node has to stop.</summary>
    void Failed(Exception reason);
}
