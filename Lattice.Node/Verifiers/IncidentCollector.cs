using Lattice.Core.Hosting;
using Lattice.Node.Hosting;

namespace Lattice.Node.Verifiers;

/// <summary>Collects the incidents of all groups from their verifiers.</summary>
internal sealed class IncidentCollector(IVerifiers verifiers, ReplicaHost host)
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
            return await verifiers.IncidentsAsync(group);
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            // The result names this group as missing.
            return null;
        }
    }
}
