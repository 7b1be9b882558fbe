using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Node.Withdrawals;

namespace Lattice.Cli.Archives;

/// <summary>Reads the withdrawals of a cluster. After a promotion, the later ones are only in the archive that the seal names.</summary>
internal sealed class LaterWithdrawals(Shell shell, Func<ArchiveKeys> keys, ulong cluster, CancellationToken cancellation)
{
    private const int MaxPromotions = 10;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private readonly List<ArchivedWithdrawals> _found = [];

    /// <summary>Why the last list was not read; null if all were. It may be lost, which must not prevent a restore.</summary>
    public string? Gap { get; private set; }

    public async Task<List<ArchivedWithdrawals>> ReadAsync(ArchiveRoot first)
    {
        TimelineHeader? seal = await AddAsync(first);
        for (int promotions = 0; seal is not null && promotions < MaxPromotions; promotions++)
        {
            (ulong promotedMs, string address) = (seal.BeganMs, seal.Promotion!.Target);
            try
            {
                seal = await AddSuccessorAsync(address);
            }
            catch (Exception e) when (e is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
            {
                Gap = $"A standby took over at {Moment.Text(promotedMs)}, and its archive was not read: {e.Message}";
                break;
            }
        }

        return _found;
    }

    private async Task<TimelineHeader?> AddSuccessorAsync(string address)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Patience);
        using IArchiveTarget target = address.Length > 0 ? CommandTarget.Open(shell, address) : throw new ArchiveException("It had none.");
        var root = new ArchiveRoot(new ObjectStore(target, TimeProvider.System, deadline.Token), keys);
        List<Timeline> timelines = await root.ListAsync(damaged: static _ => { });
        return timelines.Exists(timeline => timeline.Header.ClusterId == cluster)
            ? await AddAsync(root)
            : throw new ArchiveException($"{address} has no timeline of this cluster.");
    }

    /// <summary>Returns the seal of an archive that has ended.</summary>
    private async Task<TimelineHeader?> AddAsync(ArchiveRoot root)
    {
        ArchivedWithdrawals listed = await ArchivedWithdrawals.ReadAsync(root, cluster);
        _found.Add(listed);
        Gap ??= listed.Problem;
        return (await SourceSurvey.TakeAsync(root)).Seal;
    }
}
