using Lattice.Protocol.Threading;

namespace Lattice.Client.Core.Groups;

/// <summary>Finds out why a request has met locks until its timeout. Thread-safe.</summary>
internal sealed class LockCauses(Func<uint, GroupReader> readerOf, LatticeClientOptions options)
{
    // Many requests fail together, and share one survey.
    private const int SurveyValidMs = 5_000;

    private readonly Lock _gate = new();
    private (Task<uint[]> Silent, long BeganMs)? _survey;

    public async Task<string> DescribeAsync(Topology known)
    {
        Task<uint[]> survey = FindSilentGroupsAsync(known);
        if (!await survey.WaitAtMostAsync(options.AttemptTimeout, options.Runtime.Time).ConfigureAwait(false))
        {
            return "Check 'lattice status'.";
        }

        return await survey.ConfigureAwait(false) is [var silent, ..]
            ? $"Group {silent} does not answer, and the keys of the transactions that it decides stay locked: check 'lattice status'."
            : "All groups are available. So either many transactions compete for the key, or their client has died within the last 6 s. "
                + "Keys with the same tag need no locks.";
    }

    private Task<uint[]> FindSilentGroupsAsync(Topology known)
    {
        lock (_gate)
        {
            long nowMs = options.Runtime.NowMs;
            if (_survey is not { } last || nowMs - last.BeganMs >= SurveyValidMs)
            {
                _survey = (AskAsync(known.Groups), nowMs);
            }

            return _survey.Value.Silent;
        }
    }

    private async Task<uint[]> AskAsync(IReadOnlyList<uint> groups)
    {
        IEnumerable<Task<bool>> probes = groups.Select(group => readerOf(group).AnswersAsync(options.AttemptTimeout / 2));
        bool[] answers = await Task.WhenAll(probes).ConfigureAwait(false);
        return [.. groups.Where((_, place) => !answers[place])];
    }
}
