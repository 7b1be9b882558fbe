namespace Lattice.Node.Admission;

/// <summary>Keeps clients from the records while a recovery may have brought erased ones back.</summary>
internal interface IErasureGate
{
    bool IsOpen { get; }

    /// <summary>Returns whether it has opened within a time.</summary>
    Task<bool> WaitAsync(TimeSpan timeout);
}
