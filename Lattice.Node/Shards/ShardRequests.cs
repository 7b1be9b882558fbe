using Lattice.Client;
using Lattice.Client.Core.Recipes;
using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Grains.Requests;
using Lattice.Node.Routing;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Transactions;

namespace Lattice.Node.Shards;

/// <summary>Runs encoded batches on the node's own client, which follows slots and leaders, and executes each write once.</summary>
internal sealed class ShardRequests(LatticeClient client, ReplicaHost host, TopologySource topology, TimeProvider time) : IShardRequests
{
    // A page may end early, and says where the next one begins.
    private const uint MostExamined = 1000;

    private const string HasSession =
        "The batch has a session, which a shard grain does not keep. Nothing was done. Send it without one: the grain executes it once.";

    private const string IsSystemGroup = "Group 0 has the cluster's own records. Get the grain of a key with GetShardAsync.";

    public ClusterTopology GetFirstTopology() => topology.With(host.Catalog.Slots);

    public async Task<uint> GroupOfAsync(int slot) => (await client.GetTopologyAsync(CancellationToken.None)).GroupOf(slot);

    public async Task<ShardReply> WriteAsync(uint group, ShardRequest request)
    {
        if (group == SystemCatalog.Group)
        {
            return Malformed(IsSystemGroup);
        }

        if (WriteBatchParts.ReadCommands(request.Payload, out bool hasSession) is not { } commands)
        {
            return Malformed("The write batch is malformed. Nothing was done.");
        }

        if (hasSession)
        {
            return Malformed(HasSession);
        }

        using CancellationTokenSource deadline = DeadlineOf(request);
        var started = new List<Task<CommandResult>>(commands.Count);
        try
        {
            await ExecuteInOrderAsync(commands, started, deadline.Token);
            return Ok(WriteBatchParts.EncodeResults(await Task.WhenAll(started)));
        }
        catch (Exception e) when (e is LatticeException or OperationCanceledException)
        {
            bool isUntouched = started.TrueForAll(write =>
                write.Exception?.InnerException is { } failure && RejectionOf(failure) is not null
            );
            return isUntouched ? Failed(RejectionOf(e) ?? ShardStatus.Unavailable, e) : Unknown();
        }
    }

    public async Task<ShardReply> QueryAsync(uint group, ShardRequest request, bool scansAll)
    {
        if (group == SystemCatalog.Group)
        {
            return Malformed(IsSystemGroup);
        }

        using CancellationTokenSource deadline = DeadlineOf(request);
        try
        {
            if (QueryBatchParts.ReadKeys(request.Payload) is { } keys)
            {
                IEnumerable<Task<LatticeRecord?>> gets = keys.Select(key => client.GetAsync(key, request.Consistency, deadline.Token));
                return Ok(QueryBatchParts.EncodeRecords(await Task.WhenAll(gets)));
            }

            return QueryBatchParts.ReadPage(request.Payload) is { } page
                ? Ok(QueryBatchParts.EncodePage(await ScanAsync(page, scansAll ? null : group, deadline.Token)))
                : Malformed("The query batch is malformed. It needs either gets or one scan.");
        }
        catch (Exception e) when (e is LatticeException or OperationCanceledException)
        {
            return Failed(RejectionOf(e) ?? ShardStatus.Unavailable, e);
        }
    }

    private static ShardReply Ok(byte[] payload) => new() { Status = ShardStatus.Ok, Payload = payload };

    private static ShardReply Malformed(string message) => new() { Status = ShardStatus.Malformed, Message = message };

    private static ShardReply Failed(ShardStatus status, Exception cause) =>
        new()
        {
            Status = status,
            Message = cause is LatticeException ? cause.Message : "The cluster did not answer in time. Check 'lattice status'.",
        };

    private static ShardReply Unknown() =>
        new()
        {
            Status = ShardStatus.OutcomeUnknown,
            Message = "The batch was not completed, and its writes may have been applied. Read the records before you repeat it.",
        };

    /// <summary>Returns the status for a failure that has changed nothing; null for any other.</summary>
    private static ShardStatus? RejectionOf(Exception failure) =>
        failure switch
        {
            LatticeUnavailableException => ShardStatus.Unavailable,
            LatticeOverloadedException => ShardStatus.Overloaded,
            LatticeDiskFullException => ShardStatus.DiskFull,
            LatticeRequestException => ShardStatus.Malformed,
            _ => null,
        };

    private CancellationTokenSource DeadlineOf(ShardRequest request) =>
        new(TimeSpan.FromMilliseconds(Math.Max(1, request.TimeoutMs)), time);

    /// <summary>
    /// Commands run together, so that they share a batch. One that has the slot of an earlier one waits for all before it.
    /// </summary>
    private async Task ExecuteInOrderAsync(List<Command> commands, List<Task<CommandResult>> started, CancellationToken deadline)
    {
        var busy = new HashSet<int>();
        int awaited = 0;
        foreach (Command command in commands)
        {
            HashSet<int> slots = TransactionParts.SlotsOf(command.Keys);
            if (busy.Overlaps(slots))
            {
                await Task.WhenAll(started[awaited..]);
                awaited = started.Count;
                busy.Clear();
            }

            busy.UnionWith(slots);
            started.Add(ExecuteAsync(command, deadline));
        }
    }

    private async Task<CommandResult> ExecuteAsync(Command command, CancellationToken deadline)
    {
        try
        {
            return await client.ExecuteAsync(command, deadline);
        }
        catch (LatticeRequestException e)
        {
            return new CommandResult(CommandStatus.Refused, Revision: 0, Records: [], Held: [], e.Reason, e.Message);
        }
    }

    private async Task<ScanResult> ScanAsync(ScanPage page, uint? firstGroup, CancellationToken deadline)
    {
        SystemCatalog catalog = host.Catalog;
        uint limit = page.Limit is 0 or > MostExamined ? MostExamined : page.Limit;
        var records = new List<ScannedRecord>();
        (long bytes, int examined) = (0, 0);
        await foreach (
            ScannedRecord found in ILimitedScans.Of(client, new KeyRange(page.From, page.To), limit + 1, page.KeysOnly, deadline)
        )
        {
            bytes += found.Key.Length + found.Record.Value.Length;
            if (records.Count == limit || examined++ == MostExamined || (examined > 1 && bytes > catalog.Limits.MaxScanBytes))
            {
                return new ScanResult(records, Next: found.Key);
            }

            if (firstGroup is null || catalog.FirstGroupOf(SlotHash.SlotOf(found.Key.Span)) == firstGroup)
            {
                records.Add(found);
            }
        }

        return new ScanResult(records, Next: default);
    }
}
