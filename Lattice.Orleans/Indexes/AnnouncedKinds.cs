using Lattice.Orleans.States;
using Lattice.Protocol;
using Orleans.Metadata;

namespace Lattice.Orleans.Indexes;

/// <summary>
/// Notes in Orleans' description of a grain class that this silo announces itself before it writes a state. A silo with an embedded node
/// can do that only after it has joined. Without the note, the others would take it for a silo without their indexes.
/// </summary>
internal sealed class AnnouncedKinds(string storage, NodeInProcess? node) : IGrainPropertiesProvider
{
    /// <summary>Whether a silo may write such states before the others know its indexes.</summary>
    public static bool MayWriteUnannounced(GrainManifest silo, StateSet states) =>
        silo.Grains.TryGetValue(states.Grain, out GrainProperties? grain) && !grain.Properties.ContainsKey(PropertyOf(states.Name));

    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        foreach ((string? declared, string name, _) in StateKind.StatesOf(grainClass))
        {
            if (node is not null && StateKind.StorageNamed(declared) == storage)
            {
                properties[PropertyOf(name)] = storage;
            }
        }
    }

    private static string PropertyOf(string state) => $"lattice.announced-state.{state}";
}
