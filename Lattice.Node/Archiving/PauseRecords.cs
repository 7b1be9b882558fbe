using Lattice.Core.Catalog;
using Lattice.Grains.Requests;
using Lattice.Node.Routing;
using Lattice.Protocol.Requests;

namespace Lattice.Node.Archiving;

/// <summary>
/// The record in each group that pauses it (<c>docs/internals/standby.md</c>). It is never deleted, and every change requires the revision
/// that was read before. So a late write of a former archiver changes nothing.
/// </summary>
internal sealed class PauseRecords(ShardRouter router, ArchivedCluster cluster)
{
    private const int TimeoutMs = 3000;

    /// <summary>Returns the revision of the record in each group, by the group's number; null if a group does not answer.</summary>
    public async Task<ulong[]?> ReadAsync()
    {
        CommandResult?[] results = await Task.WhenAll(
            Enumerable.Range(0, cluster.Catalog.Groups.Length + 1).Select(group => SendAsync(group, [], Operation.Get(SystemKeys.Pause)))
        );
        return Array.TrueForAll(results, IsDone) ? Array.ConvertAll(results, result => result!.Records[0]?.Revision ?? 0) : null;
    }

    /// <summary>The system group comes first, so that every later archiver knows of the pause, and no group is added.</summary>
    /// <returns>Whether all groups are paused.</returns>
    public async Task<bool> PauseAsync(ulong[] revisions, ulong history)
    {
        byte[] value = BitConverter.GetBytes(history);
        return await WriteAsync(0, revisions, value)
            && await WriteToDataGroupsAsync(revisions, value)
            && cluster.Catalog.Groups.Length + 1 == revisions.Length;
    }

    /// <returns>Whether no group is paused.</returns>
    public async Task<bool> ResumeAsync(ulong[] revisions) =>
        await WriteToDataGroupsAsync(revisions, []) && await WriteAsync(0, revisions, []);

    private static bool IsDone(CommandResult? result) => result?.Status == CommandStatus.Done;

    private async Task<bool> WriteToDataGroupsAsync(ulong[] revisions, byte[] value) =>
        !(await Task.WhenAll(Enumerable.Range(1, revisions.Length - 1).Select(group => WriteAsync(group, revisions, value)))).Contains(
            false
        );

    private async Task<bool> WriteAsync(int group, ulong[] revisions, byte[] value) =>
        IsDone(
            await SendAsync(
                group,
                [SystemRecordBatch.IsUnchanged(SystemKeys.Pause, revisions[group])],
                Operation.Put(SystemKeys.Pause, value)
            )
        );

    private async Task<CommandResult?> SendAsync(int group, Condition[] conditions, Operation operation)
    {
        byte[] batch = WriteBatch.Encode([new Command(conditions, [operation]) { Step = TransactionStep.Execute }]);
        ShardReply reply = await router.WriteToLeaderAsync((uint)group, new ShardRequest { Payload = batch, TimeoutMs = TimeoutMs });
        return reply.Status == ShardStatus.Ok ? WriteBatch.DecodeResults(reply.Payload)[0] : null;
    }
}
