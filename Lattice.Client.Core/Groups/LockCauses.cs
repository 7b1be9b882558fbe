using Lattice.Grains.Requests;

namespace Lattice.Client.Groups;

/// <summary>Finds out why a request has met locks until its timeout.</summary>
internal sealed class LockCauses(Func<uint, GroupReader> readerOf, LatticeClientOptions options)
{
    /// <param name="rejection">The message of the last rejection.</param>
    /// <param name="known">The shard map.</param>
    public async Task<string> DescribeAsync(string rejection, Topology known)
    {
        if (LockMessage.Parse(rejection) is not var (theLock, slot))
        {
            return rejection;
        }

        uint group = known.GroupOf(slot);
        return await readerOf(group).AnswersAsync(options.AttemptTimeout / 2).ConfigureAwait(false)
            ? $"{theLock} Group {group} decides that transaction, and is available. So either many transactions compete for the key, "
                + "or their client has died within the last 6 s. Keys with the same tag need no locks."
            : $"{theLock} Group {group} decides that transaction, and does not answer. The key stays locked until it does: "
                + "check 'lattice status'.";
    }
}
