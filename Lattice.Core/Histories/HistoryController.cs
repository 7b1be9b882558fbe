using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Startup;

namespace Lattice.Core.Histories;

/// <summary>
/// Begins a history when a group has to be recovered, and tells the other nodes of each change. The history comes first, so the absent
/// nodes are shut out before any log is cut. Thread-safe.
/// </summary>
internal sealed class HistoryController(
    NodeHistory own,
    PeerHistories peers,
    UnusedElection unused,
    ClusterRecords records,
    NodeCoreOptions options,
    NodeDevices devices
) : IRecoveryGate
{
    private const int RoundsBetweenContacts = 8;

    private readonly Lock _gate = new();
    private readonly int _ticksPerRound = Math.Max(1, options.Replica.ElectionTicks / 2);
    private HistorySurvey? _survey;
    private long _ticks;
    private ulong _toldId;
    private bool _hasHalted;

    /// <inheritdoc/>
    public ulong HistoryId => own.Id;

    private int[] KnownNodes =>
        [.. options.Peers.Union(records.Members.Incarnations.Keys).Union(Participants).Where(node => node != options.Node)];

    private IEnumerable<int> Participants => own.Own?.Branches.LastOrDefault()?.Participants.Select(member => member.Node) ?? [];

    /// <inheritdoc/>
    public bool Permits(uint group, RecoveryRequest recovery)
    {
        lock (_gate)
        {
            // A participant enters the history without a check of its data. So it has to do that before it can miss a recovery.
            if (own.Own?.Branches is [.., var last] && last.Covers(group, recovery) && Participants.All(peers.Shares))
            {
                return true;
            }

            _survey ??= new HistorySurvey(History.NewBranchId(devices.Random), [.. KnownNodes.Union(recovery.Agreeing)]);
            _survey.Waiting[group] = recovery;
            return false;
        }
    }

    /// <summary>Handles <see cref="MessageKind.History"/> and its reply, from a node of any history.</summary>
    public void Receive(Message message)
    {
        lock (_gate)
        {
            if (_hasHalted)
            {
                // The replicas are being closed, so a report would describe an empty node.
                return;
            }

            HistoryReport report = peers.Read(message);
            unused.Consider(report);
            bool isOfSurvey = message.Context != 0 && History.Match(own.Id, report.Id) && report.Successor is null;
            if (message.Kind == MessageKind.HistoryReply)
            {
                if (isOfSurvey && message.Context == _survey?.Id)
                {
                    _survey.Add(report);
                }
            }
            else if (!isOfSurvey || TryYieldTo(message.From))
            {
                peers.Answer(message);
            }
        }
    }

    /// <exception cref="HistoryEndedException">The node has met a later history, and has noted that durably.</exception>
    public void Tick()
    {
        lock (_gate)
        {
            _ticks++;
            ContinueSurvey();

            // Read first: another thread may end the history at any moment.
            bool hasEnded = own.HasEnded;
            if (own.TrySettle() && hasEnded)
            {
                // Its peers of the former history may not reach the new one.
                peers.Ask(KnownNodes);
                _hasHalted = true;
                throw new HistoryEndedException(own.Report().Successor!);
            }

            if (_toldId != own.Id)
            {
                (_toldId, _survey) = (own.Id, null);
                peers.Ask(own.Own is { Branches: [] } ? [] : KnownNodes);
            }
            else if (_ticks % (RoundsBetweenContacts * _ticksPerRound) == 0)
            {
                peers.Ask(Array.FindAll(KnownNodes, NeedsContact));
            }
        }
    }

    /// <summary>Followers send each other no frames, so they would not notice that one has another history, or has left it.</summary>
    private bool NeedsContact(int node) =>
        !records.Members.Removed.Contains(node) && (peers.HasOther(node) || (own.Own is { Branches.Length: > 0 } && !peers.Shares(node)));

    /// <summary>Two surveys at once would begin two histories. So an answer ends this node's own, and the lower id has priority.</summary>
    private bool TryYieldTo(int node)
    {
        if (_survey is not null && options.Node < node)
        {
            peers.Ask([node], _survey.Id);
            return false;
        }

        _survey = null;
        return true;
    }

    private void ContinueSurvey()
    {
        if (_survey is { IsOver: true } finished)
        {
            _survey = null;
            HistoryReport report = own.Report();
            ulong nowMs = (ulong)devices.Time.GetUtcNow().ToUnixTimeMilliseconds();
            if (report.Successor is null && finished.Conclude(report, nowMs) is { } next)
            {
                own.Meet(next);
            }
        }
        else if (_survey is not null && _ticks % _ticksPerRound == 0)
        {
            _survey.NextRound();
            peers.Ask(_survey.Asked, _survey.Id);
        }
    }
}
