namespace Lattice.Node.Admission;

/// <summary>Keeps clients from the records while a recovery may have brought erased ones back.</summary>
internal interface IErasureGate
{
    bool IsOpen { get; }

    /// <summary>Returns why it has not opened within a time; null if it has.</summary>
    Task<string?> WaitAsync(TimeSpan timeout);
}
