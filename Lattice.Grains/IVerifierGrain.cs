namespace Lattice.Grains;

/// <summary>
/// Compares the replicas of a group and records incidents; the key is the group id. It works only on request, and no request path
/// depends on it.
/// </summary>
[Alias("lattice.verifier")]
internal interface IVerifierGrain : IGrainWithIntegerKey
{
    /// <summary>Compares the replicas unless that was done a moment ago, and returns the latest result.</summary>
    [Alias("look")]
    [ResponseTimeout("00:00:05")]
    ValueTask<VerifierReport> Compare();

    /// <summary>Returns the incidents of the group.</summary>
    [Alias("incidents")]
    [ResponseTimeout("00:00:04")]
    ValueTask<IncidentHistory> Incidents();
}
