using Lattice.Core.Hosting;

namespace Lattice.Grains.Verification;

/// <summary>Collects the incidents of all groups from their verifiers.</summary>
public sealed class IncidentCollector(IGrainFactory grains, ReplicaHost host)
{
    /// <summary>Queries the verifiers in parallel. The result names the groups whose verifier did not respond.</summary>
    public async Task<IncidentHistory> AskAsync()
    {
        uint[] groups = [0, .. host.Catalog.Groups.Select(group => group.Id)];
        IncidentHistory?[] answers = await Task.WhenAll(groups.Select(OfAsync));
        return new IncidentHistory
        {
            Incidents = [.. answers.OfType<IncidentHistory>().SelectMany(a => a.Incidents).OrderByDescending(i => i.At)],
            SilentGroups = [.. groups.Where((_, place) => answers[place] is null)],
            StorageFailure = answers.OfType<IncidentHistory>().Select(a => a.StorageFailure).FirstOrDefault(failure => failure is not null),
        };
    }

    private async Task<IncidentHistory?> OfAsync(uint group)
    {
        try
        {
            return await grains.GetGrain<IVerifierGrain>(group).Incidents();
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            // The result names this group as missing.
            return null;
        }
    }
}
