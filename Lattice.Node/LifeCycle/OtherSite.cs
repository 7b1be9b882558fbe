using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Core.Disk;
using Lattice.Core.Histories;
using Lattice.Node.Hosting;
using Lattice.Node.Standby;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.LifeCycle;

/// <summary>What a restore has to know of the other site. An archive that cannot be read only causes a warning.</summary>
public sealed class OtherSite(NodeSettings settings, Func<string, IArchiveTarget> open, Action<string> warn, CancellationToken cancellation)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private readonly NodeInfo _node = new(settings, TimeProvider.System.GetUtcNow());

    /// <summary>
    /// Returns the options with the withdrawals of the configured archives, and with the promotions that the restore replaces. Any other
    /// promotion stops the restored cluster.
    /// </summary>
    /// <param name="restoredFrom">The address of the archive that is restored; null for a backup.</param>
    /// <exception cref="RestoreException">The other site serves, or has taken over and is not to be replaced.</exception>
    public async Task<RestoreOptions> CheckAsync(RestoreOptions options, string? restoredFrom = null)
    {
        if (options.IsCopy)
        {
            return options;
        }

        var surveys = new Dictionary<string, SourceSurvey?>(StringComparer.Ordinal);
        foreach (string address in new[] { settings.Archive.Target, settings.Standby.Source, restoredFrom ?? "" }.Distinct().Except([""]))
        {
            surveys[address] = await TryReadAsync(address, SourceSurvey.TakeAsync, cause => warn(DescribeUnread(address, cause)));
        }

        foreach ((string address, SourceSurvey? survey) in surveys)
        {
            options = await AddWithdrawalsAsync(options, address, survey?.Timelines ?? []);
        }

        SourceSurvey? own = surveys.GetValueOrDefault(settings.Archive.Target);
        if (FindOtherArchive(own) is { Length: > 0 } other && !IsUnread(other))
        {
            await RequireNoRecentWriteAsync(other);
        }

        // A silent archive proves nothing: the promoted cluster may serve without one, or may not reach it.
        if (own?.Seal is { } seal && !options.ReplacesPromoted)
        {
            throw new RestoreException(
                $"Nothing was restored, because a standby has taken over from this site at {Moment.Text(seal.BeganMs)}. If it still "
                    + "serves, restore there, with --from if the moment is in this site's archive. If it is lost for good, make sure "
                    + "that its nodes are stopped, and add --replace-promoted: the restored cluster then takes its place and its clients."
            );
        }

        if (own is not null && await WouldReplaceClusterAsync(options))
        {
            await RequireFormerNodesStoppedAsync();
        }

        IEnumerable<History> histories = surveys
            .Values.SelectMany(survey => survey?.Timelines ?? [])
            .Select(timeline => timeline.Header.History)
            .OfType<History>()
            .Where(history => Array.Exists(history.Branches, branch => branch.IsPromotion));
        return options with { KnownPromotions = [.. histories.SelectMany(history => history.Ended.Append(history.Id)).Distinct()] };

        bool IsUnread(string address) => surveys.TryGetValue(address, out SourceSurvey? survey) && survey is null;
    }

    private static string DescribeUnread(string address, string cause) =>
        $"{address} was not checked for the promotion of a standby: {cause} If there was one after the restored moment, the node stops "
        + "when it learns of it. Then repeat the restore with access to that archive. Make sure that no other site serves this cluster.";

    private static string DescribeUnchecked(string address, string cause) =>
        $"Make sure that the cluster of {address} is stopped. That was not checked: {cause}";

    /// <summary>Returns null if the archive is empty, or sealed.</summary>
    private static async Task<Segment?> FindLastWriteAsync(ArchiveRoot root) =>
        await SourceSurvey.TakeAsync(root) is { Current: { } current, Seal: null } && await current.FindLastAsync() is { } last
            ? await current.ReadAsync(last)
            : null;

    /// <summary>Returns the archive that the other site writes if it serves; empty if there is none.</summary>
    private string FindOtherArchive(SourceSurvey? own) =>
        settings.Standby.Source switch
        {
            "" => own?.Seal?.Promotion!.Target ?? "",
            var source when source == settings.Archive.Target && !StandbyNode.IsDue(_node, new PhysicalDisk()) => "",
            var source => source,
        };

    private async Task<RestoreOptions> AddWithdrawalsAsync(RestoreOptions options, string address, IEnumerable<Timeline> timelines)
    {
        IEnumerable<TimelineHeader> own = timelines.Select(t => t.Header).Where(header => header.ClusterName == settings.Cluster.Name);
        foreach (ulong cluster in own.Select(header => header.ClusterId).Distinct())
        {
            ArchivedWithdrawals? found = await TryReadAsync(
                address,
                root => ArchivedWithdrawals.ReadAsync(root, cluster),
                cause => warn($"The revoked tokens and rotated secrets in {address} were not read: {cause}")
            );
            options = options.With(found);
        }

        return options;
    }

    private async Task RequireNoRecentWriteAsync(string address)
    {
        Segment? last = await TryReadAsync(address, FindLastWriteAsync, cause => warn(DescribeUnchecked(address, cause)));
        if (last?.CompleteMs > Moment.Before(Moment.Of(_node.StartedAt), StandbyPolicy.UsualSilence))
        {
            throw new RestoreException(
                $"Nothing was restored, because two sites would serve different data. The primary has written to {address} at "
                    + $"{Moment.Text(last.CompleteMs)}. Restore on that site, with --from if the moment is in another archive. If it is "
                    + $"lost, promote its standby, or repeat this command after {StandbyPolicy.UsualSilence.TotalSeconds:0} s."
            );
        }
    }

    /// <summary>A node that has lost its disk joins its running peers. Any other node without data begins a cluster of its own.</summary>
    private async Task<bool> WouldReplaceClusterAsync(RestoreOptions options) =>
        !new RestoreChecks(settings, new PhysicalDisk(), options).HasIdentity
        && (options.NewMembers || !await RunningCluster.HasRunningPeerAsync(settings, cancellation));

    /// <summary>New nodes would take the archive and the standby from a running cluster. Their operator probably means a copy.</summary>
    private async Task RequireFormerNodesStoppedAsync()
    {
        string target = settings.Archive.Target;
        if (
            await ReadEndAsync() is { } end
            && await RunningCluster.WritesAsync(ReadEndAsync, end, StandbyPolicy.UsualSilence, cancellation)
        )
        {
            throw new RestoreException(
                $"Nothing was restored, because a cluster still writes to {target}, and the restored one would take its place. If you "
                    + "mean that, stop all its nodes first. For a test, add --copy, with another [cluster] name and [archive] target."
            );
        }

        async Task<ulong?> ReadEndAsync() =>
            (await TryReadAsync(target, FindLastWriteAsync, cause => warn(DescribeUnchecked(target, cause))))?.CompleteMs;
    }

    private async Task<T?> TryReadAsync<T>(string address, Func<ArchiveRoot, Task<T>> read, Action<string> failed)
        where T : class?
    {
        string keyFile = address == settings.Standby.Source ? settings.Standby.KeyFile : settings.Archive.KeyFile;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Patience);
        try
        {
            using IArchiveTarget target = open(address);
            return await read(
                new ArchiveRoot(new ObjectStore(target, TimeProvider.System, deadline.Token), () => ArchiveKeys.Load(keyFile))
            );
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            failed(e is IOException ? e.Message : "It did not answer in time.");
            return null;
        }
    }
}
