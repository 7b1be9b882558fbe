using System.Collections;
using System.Reflection;
using Orleans.Core;

namespace Lattice.Orleans.Streams;

/// <summary>The state of the grain in which Orleans keeps the subscribers and the agents of a stream. Its classes are internal.</summary>
internal sealed class SubscriptionState(object grain)
{
    /// <summary>
    /// Reads the stored state, and leaves out the agents of other sets. Orleans would call them in vain at each change of a subscription.
    /// The agents register again whenever a set has come or gone.
    /// </summary>
    public async Task ReloadAsync(IClusterMembershipService membership)
    {
        IStorage storage = FindStorage();
        await storage.ReadStateAsync().ConfigureAwait(true);
        object producers = MemberOf(MemberOf(storage, "State"), "Producers");
        MethodInfo remove = producers.GetType().GetMethod(nameof(HashSet<>.Remove)) ?? throw Unknown("the producers");
        foreach (object producer in ((IEnumerable)producers).Cast<object>().Where(IsOfAnotherSet).ToArray())
        {
            remove.Invoke(producers, [producer]);
        }

        bool IsOfAnotherSet(object producer) =>
            SystemTargetGrainId.TryParse((GrainId)MemberOf(producer, "Producer"), out SystemTargetGrainId agent)
            && !membership.CurrentSnapshot.Members.ContainsKey(agent.GetSiloAddress());
    }

    private static object MemberOf(object owner, string name) =>
        owner.GetType().GetProperty(name)?.GetValue(owner) ?? owner.GetType().GetField(name)?.GetValue(owner) ?? throw Unknown($"'{name}'");

    private static NotSupportedException Unknown(string part) =>
        new(
            $"Lattice cannot find {part} in the subscriptions of this version of Orleans, so two sets of silos cannot share "
                + "streams. Stop one of the sets, or update Lattice."
        );

    private IStorage FindStorage() =>
        grain
            .GetType()
            .GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
            .Select(field => field.GetValue(grain))
            .OfType<IStorage>()
            .FirstOrDefault()
        ?? throw Unknown("the storage");
}
