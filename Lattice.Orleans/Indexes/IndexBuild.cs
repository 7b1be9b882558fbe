using System.Text;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Lattice.Orleans.States;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Indexes;

/// <summary>
/// Knows whether an index is complete, and completes it. Before it joins, each silo with the index notes that in a record. Any other
/// silo in Orleans' membership may have written states without their entries, so the index is built again after that silo's end.
/// </summary>
internal sealed partial class IndexBuild(StateIndex index, ILocalSiloDetails self, IClusterMembershipService membership, ILogger logger)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseIfComplete = TimeSpan.FromSeconds(10);

    // A silo has joined long before.
    private static readonly TimeSpan ForgetAfter = TimeSpan.FromDays(1);

    private readonly byte[] _progress = [.. index.Prefix, .. "progress"u8];
    private readonly byte[] _silos = [.. index.Prefix, .. RecordKey.Prefix("silos", self.ClusterId)];
    private readonly IndexRepair _repair = new(index);

    // The membership in which the index was last found complete.
    private volatile ClusterMembershipSnapshot? _completeIn;

    public StateIndex Index => index;

    public async Task AnnounceAsync(CancellationToken cancellation)
    {
        ILatticeClient lattice = await index.States.ConnectAsync().ConfigureAwait(false);
        await lattice
            .PutAsync((byte[])[.. _silos, .. Encoding.UTF8.GetBytes(NameOf(self.SiloAddress))], "1"u8.ToArray(), cancellation: cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Reads nothing while the index is complete and the membership is unchanged.</summary>
    /// <exception cref="IndexIncompleteException">The index is not complete.</exception>
    public async ValueTask RequireCompleteAsync(CancellationToken cancellation)
    {
        if (
            _completeIn?.Version != membership.CurrentSnapshot.Version
            && await GetStatusAsync(cancellation).ConfigureAwait(false) is { IsComplete: false } status
        )
        {
            throw new IndexIncompleteException(
                $"The index {index} is not complete, so the lookup could miss states. "
                    + (status.Obstacle ?? $"Its build has read {status.States} states. Repeat the lookup later.")
            );
        }
    }

    public async Task<IndexStatus> GetStatusAsync(CancellationToken cancellation)
    {
        IndexProgress progress = (await InspectAsync(cancellation).ConfigureAwait(false)).Progress;
        return new IndexStatus(progress.IsComplete, progress.States, progress.Obstacle);
    }

    /// <summary>Runs until the cancellation. The first of the active silos builds.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                (IndexProgress progress, LatticeRecord? stored, bool builds) = await InspectAsync(stop).ConfigureAwait(false);
                if (builds && !progress.IsComplete)
                {
                    await BuildAsync(progress, stored, stop).ConfigureAwait(false);
                }
            }
            catch (Exception e) when (!stop.IsCancellationRequested)
            {
                LogFailed(index, e.Message);
            }

            await Task.Delay(_completeIn is null ? Pause : PauseIfComplete, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static string NameOf(SiloAddress silo) => silo.ToParsableString();

    /// <summary>Reads the progress, and resets it if the index may lack entries.</summary>
    private async Task<(IndexProgress Progress, LatticeRecord? Stored, bool Builds)> InspectAsync(CancellationToken cancellation)
    {
        ILatticeClient lattice = await index.States.ConnectAsync().ConfigureAwait(false);
        string[] kinds = [.. index.States.KindsOf(index.Definition.State).Select(kind => kind.ToString())];
        while (true)
        {
            ClusterMembershipSnapshot members = membership.CurrentSnapshot;
            LatticeRecord? stored = await lattice.GetAsync(_progress, cancellation: cancellation).ConfigureAwait(false);
            IndexProgress progress = IndexProgress.Decode(stored);
            ClusterMember[] without = await FindSilosWithoutAsync(lattice, members, cancellation).ConfigureAwait(false);
            ClusterMember[] unknown = [.. without.Where(silo => !progress.Outlived.Contains(NameOf(silo.SiloAddress)))];
            ClusterMember? running = unknown.FirstOrDefault(silo => silo.Status != SiloStatus.Dead);
            if (unknown.Length > 0 || kinds.Except(progress.Kinds).Any())
            {
                _completeIn = null;
                progress = running is null
                    ? new IndexProgress(kinds, [.. without.Select(silo => NameOf(silo.SiloAddress))])
                    : IndexProgress.None with
                    {
                        Obstacle = $"The silo {running.SiloAddress} runs a version without it. It is built after that silo's end.",
                    };
                if ((stored = await StoreAsync(lattice, stored, progress, cancellation).ConfigureAwait(false)) is null)
                {
                    continue;
                }
            }

            _completeIn = progress.IsComplete ? members : null;
            SiloAddress? first = members.Members.Values.Where(silo => silo.Status == SiloStatus.Active).Min(silo => silo.SiloAddress);
            return (progress, stored, running is null && self.SiloAddress.Equals(first));
        }
    }

    private async Task<ClusterMember[]> FindSilosWithoutAsync(
        ILatticeClient lattice,
        ClusterMembershipSnapshot members,
        CancellationToken cancellation
    )
    {
        HashSet<SiloAddress> announced = [];
        KeyRange all = KeyRange.Prefix(_silos);
        await foreach (ScannedRecord found in lattice.ScanAsync(all.From, all.To, cancellation: cancellation).ConfigureAwait(false))
        {
            SiloAddress silo = SiloAddress.FromUtf8String(found.Key.Span[_silos.Length..]);
            announced.Add(silo);
            if (!members.Members.ContainsKey(silo) && silo.Generation < self.SiloAddress.Generation - ForgetAfter.TotalSeconds)
            {
                await lattice.DeleteAsync(found.Key, cancellation).ConfigureAwait(false);
            }
        }

        // A restore of the cluster may have taken the record back.
        if (announced.Add(self.SiloAddress))
        {
            await AnnounceAsync(cancellation).ConfigureAwait(false);
        }

        return [.. members.Members.Values.Where(silo => !announced.Contains(silo.SiloAddress))];
    }

    /// <summary>Ends early if another silo changes the progress, or a unique value has two states. The next call continues.</summary>
    private async Task BuildAsync(IndexProgress progress, LatticeRecord? stored, CancellationToken stop)
    {
        ILatticeClient lattice = await index.States.ConnectAsync().ConfigureAwait(false);
        MembershipVersion version = membership.CurrentSnapshot.Version;
        await foreach (
            ReadState[] page in index
                .States.ScanAsync(index.Definition.State, progress.After, stop)
                .Chunk(IndexRepair.PageSize)
                .ConfigureAwait(false)
        )
        {
            string? obstacle = await AddAsync(page, stop).ConfigureAwait(false);
            progress = obstacle is null
                ? progress with
                {
                    After = StateRecords.PositionOf(page[^1].Id),
                    States = progress.States + page.Length,
                    Obstacle = null,
                }
                : progress with
                {
                    Obstacle = obstacle,
                };
            stored = await StoreAsync(lattice, stored, progress, stop).ConfigureAwait(false);
            if (stored is null || obstacle is not null || version != membership.CurrentSnapshot.Version)
            {
                return;
            }
        }

        if (await StoreAsync(lattice, stored, progress with { IsComplete = true, Obstacle = null }, stop).ConfigureAwait(false) is not null)
        {
            LogComplete(index, progress.States);
        }
    }

    /// <summary>Returns the obstacle; null if there is none.</summary>
    private async Task<string?> AddAsync(ReadState[] page, CancellationToken stop)
    {
        string?[] obstacles = await Task.WhenAll(page.Select(AddOneAsync)).ConfigureAwait(false);
        return obstacles.FirstOrDefault(obstacle => obstacle is not null);

        async Task<string?> AddOneAsync(ReadState state)
        {
            try
            {
                return (await _repair.AddAsync(state, stop).ConfigureAwait(false)).Duplicate is { } duplicate
                    ? $"The grains {state.Id.Grain} and {duplicate.Owner} have the same value. Change one of them."
                    : null;
            }
            catch (Exception e) when (e is LatticeRequestException or not (LatticeException or OperationCanceledException))
            {
                return $"The state of the grain {state.Id.Grain} cannot be indexed: {e.Message}";
            }
        }
    }

    /// <summary>Returns the record; null if another silo has changed it.</summary>
    private async Task<LatticeRecord?> StoreAsync(
        ILatticeClient lattice,
        LatticeRecord? stored,
        IndexProgress progress,
        CancellationToken cancellation
    )
    {
        byte[] value = progress.Encode();
        if (stored?.Value.Span.SequenceEqual(value) == true)
        {
            return stored;
        }

        var write = new Command([StateETag.Of(stored).Matches(_progress)], [Operation.Put(_progress, value)]);
        CommandResult result = await lattice.ExecuteAsync(write, cancellation).ConfigureAwait(false);
        if (result.Status == CommandStatus.Done && progress.Obstacle is { } obstacle)
        {
            LogFailed(index, obstacle);
        }

        return result.Status == CommandStatus.Done ? new LatticeRecord(value, result.Revision, ExpiresAt: null) : null;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The index {Index} is complete, with {States} states")]
    private partial void LogComplete(StateIndex index, long states);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The index {Index} cannot be checked or built now. {Reason}")]
    private partial void LogFailed(StateIndex index, string reason);
}
