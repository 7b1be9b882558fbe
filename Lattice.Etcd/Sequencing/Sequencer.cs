using Grpc.Core;
using Lattice.Etcd.Keys;
using Lattice.Etcd.Mvcc;
using Lattice.Etcd.Storage;
using Lattice.Grains.Requests;

namespace Lattice.Etcd.Sequencing;

/// <summary>
/// Orders all writes while this node leads the group. It executes the waiting proposals in memory, commits their mutations as one entry,
/// and then replies. Safety does not depend on leadership: every reply follows a compare-and-set or a linearizable read of the head, and a
/// new sequencer changes the head first.
/// </summary>
internal sealed class Sequencer(IEtcdGroup group, Journal journal, KeySpace space, LayerOptions options, FailureLog log)
{
    private const int BatchBytes = 1 << 20;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    private readonly HistoryAge _history = new(options);
    private Epoch? _epoch;
    private ulong[] _incarnations = [];

    public ProposalQueue Queue { get; } = new();

    /// <summary>Runs until the cancellation, and completes the current entry.</summary>
    public async Task RunAsync(CancellationToken draining)
    {
        await using ITimer ticks = group.Time.CreateTimer(_ => Queue.Added.Pulse(), null, Tick, Tick);
        await using CancellationTokenRegistration closing = draining.Register(Queue.Close);
        while (!draining.IsCancellationRequested)
        {
            await ProposalQueue.LetReceivedCallsJoin();
            Task added = Queue.Added.Next;
            List<PendingProposal> batch = Queue.Take(Math.Min(BatchBytes, journal.MaxMutationBytes));
            bool hasMore = false;
            if (group.Leader == group.Node)
            {
                hasMore = await RunTurnAsync(batch);
            }
            else
            {
                Resign(batch, PendingProposal.Retry);
                lock (space.Lock)
                {
                    _history.Note(space.Store);
                }
            }

            if (batch.Count == 0 && !hasMore)
            {
                await added;
            }
        }
    }

    private static Reply ReplyTo(WriteStatus failure) =>
        failure switch
        {
            WriteStatus.NotExecuted => PendingProposal.Retry,
            WriteStatus.DiskFull => Errors.NoSpace.ToReply(),
            _ => Errors.LeaderFailed.ToReply(),
        };

    /// <returns>Whether a checkpoint has further steps.</returns>
    private async Task<bool> RunTurnAsync(List<PendingProposal> batch)
    {
        await space.Writer.WaitAsync(CancellationToken.None);
        try
        {
            // After a time without a leader, the leases get a new time to live: clients could not renew them.
            if (
                _epoch is null
                || _epoch.LeaderChange.IsCompleted
                || _epoch.Store != space.Store
                || _epoch.Head.Log.End != space.Position?.End
            )
            {
                WriteStatus status = await BeginEpochAsync();
                if (status != WriteStatus.Executed)
                {
                    Resign(batch, status == WriteStatus.DiskFull ? ReplyTo(status) : PendingProposal.Retry);
                    return false;
                }
            }

            foreach (PendingProposal pending in batch.Where(static pending => pending.Proposal.Import is not null))
            {
                pending.TrySetResult(await ImportAsync(_epoch!, pending.Proposal.Import));
                if (_epoch is null)
                {
                    Resign(batch, PendingProposal.Retry);
                    return false;
                }
            }

            return await CommitAsync(_epoch!, batch) && await CheckpointAsync(_epoch!);
        }
        catch (Exception e)
        {
            Resign(batch, log.Report(e).ToReply());
            return false;
        }
        finally
        {
            space.Rollback();
            space.Writer.Release();
        }
    }

    private async Task<WriteStatus> BeginEpochAsync()
    {
        Task leaderChange = group.LeaderChange(group.Node);
        Head before = await space.CatchUpAsync(await journal.ReadHeadAsync());
        var after = new Head(before) { Epoch = (ulong)group.Random.NextInt64(1, long.MaxValue) };
        WriteStatus status = await journal.WriteAsync(before, after, []);
        if (status != WriteStatus.Executed)
        {
            return status;
        }

        // After the write, a recovery has been applied. But the keys may have moved to a group that has no replica here.
        _incarnations = [.. group.Incarnations];
        if (_incarnations.Length == 0)
        {
            return WriteStatus.NotExecuted;
        }

        var executor = new ProposalExecutor(space.Store, group, journal.MaxMutationBytes, options, log);
        _epoch = new Epoch(space.Store, executor, leaderChange) { Head = after, Checkpointer = new Checkpointer(journal, options) };
        if (!MayHaveLostEntries(after))
        {
            return status;
        }

        lock (space.Lock)
        {
            executor.SkipAbandonedRevisions();
        }

        return await AppendAsync(_epoch);
    }

    private async Task<bool> CommitAsync(Epoch epoch, List<PendingProposal> batch)
    {
        List<Reply> replies;
        lock (space.Lock)
        {
            epoch.Executor.Expire(batch, _history);
            replies = batch.ConvertAll(pending =>
                pending.Task.IsCompleted ? PendingProposal.Retry : epoch.Executor.Execute(pending.Proposal)
            );
        }

        WriteStatus status =
            epoch.Store.Mutations.Count > 0 ? await AppendAsync(epoch)
            : batch.Count == 0 || epoch.Head.Equals(await journal.ReadHeadAsync()) ? WriteStatus.Executed
            : WriteStatus.NotExecuted;
        if (status != WriteStatus.Executed)
        {
            Resign(batch, ReplyTo(status));
            return false;
        }

        for (int i = 0; i < batch.Count; i++)
        {
            batch[i].TrySetResult(replies[i]);
        }

        return true;
    }

    private async Task<WriteStatus> AppendAsync(Epoch epoch)
    {
        Store store = epoch.Store;
        Head after = epoch.Head.Clone();
        var entry = new Entry
        {
            Epoch = after.Epoch,
            Mutations = { store.Mutations },
            Revision = store.Latest.Revision,
            Keys = store.Index.Keys,
            Digest = store.Index.Digest,
        };
        Operation[] records = [.. RecordChain.Log.Append(after.Log, entry.ToByteArray(), journal.PieceBytes)];
        store.CheckTentative();
        after.LogCost += RecordChain.CostOf(records);
        NoteOrigin(after);
        WriteStatus status = await journal.WriteAsync(epoch.Head, after, records);
        if (status == WriteStatus.Executed)
        {
            epoch.Head = after;
            space.Commit(after.Log);
        }

        return status;
    }

    /// <summary>
    /// A head without entries has the id 0, which stands for the first history: a recovery may have lost all entries. Without histories,
    /// only a restore shows, by its new incarnations.
    /// </summary>
    private bool MayHaveLostEntries(Head head) =>
        group.WasRecoveredSince(head.History) || (head.Incarnations.Count > 0 && !head.Incarnations.Intersect(_incarnations).Any());

    private void NoteOrigin(Head head)
    {
        head.History = group.History;
        _incarnations = group.Incarnations.ToArray() is { Length: > 0 } current ? current : _incarnations;
        head.Incarnations.Clear();
        head.Incarnations.AddRange(_incarnations);
    }

    /// <summary>A piece may arrive twice. After the last one the epoch ends, and the next one loads the new key space.</summary>
    private async Task<Reply> ImportAsync(Epoch epoch, ImportPiece piece)
    {
        if (epoch.Head.Import == piece.Id || (epoch.Import?.Id == piece.Id && piece.Number < epoch.Import.Next))
        {
            return new Reply();
        }

        if (piece.Number == 0)
        {
            // A checkpoint that was begun would write among the import's records.
            (epoch.Import, epoch.Checkpointer) = (new(piece.Id, epoch.Head.Images.End, journal, options), new(journal, options));
        }

        if (epoch.Import is not { } import || import.Id != piece.Id || import.Next != piece.Number)
        {
            return Errors.ImportInterrupted.ToReply();
        }

        try
        {
            foreach ((Head after, Operation[] records) in import.Add(piece, epoch.Head, epoch.Store))
            {
                NoteOrigin(after);
                if (await journal.WriteAsync(epoch.Head, after, records) is not WriteStatus.Executed and var status)
                {
                    _epoch = null;
                    return ReplyTo(status);
                }

                epoch.Head = after;
            }
        }
        catch (RpcException e)
        {
            epoch.Import = null;
            return e.ToReply();
        }

        _epoch = piece.EndsImage ? null : epoch;
        return new Reply();
    }

    private async Task<bool> CheckpointAsync(Epoch epoch)
    {
        epoch.Import = epoch.Import is { IsAbandoned: false } ? epoch.Import : null;
        if (epoch.Import is not null || epoch.Checkpointer.Plan(epoch.Head, epoch.Store) is not { } step)
        {
            return false;
        }

        if (await journal.WriteAsync(epoch.Head, step.After, step.Operations) != WriteStatus.Executed)
        {
            _epoch = null;
            return false;
        }

        epoch.Head = step.After;
        return true;
    }

    private void Resign(List<PendingProposal> batch, Reply reply)
    {
        _epoch = null;
        batch.ForEach(pending => pending.TrySetResult(reply));
    }

    private sealed record Epoch(Store Store, ProposalExecutor Executor, Task LeaderChange)
    {
        public required Head Head { get; set; }

        public required Checkpointer Checkpointer { get; set; }

        public ImageImport? Import { get; set; }
    }
}
