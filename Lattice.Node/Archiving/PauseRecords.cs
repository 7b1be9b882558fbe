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
    /// <returns>The new revision in the system group; null unless all groups are paused.</returns>
    public async Task<ulong?> PauseAsync(ulong[] revisions, ulong history)
    {
        byte[] value = BitConverter.GetBytes(history);
        CommandResult? first = await PutAsync(0, revisions[0], value);
        bool isWhole =
            IsDone(first) && await WriteToDataGroupsAsync(revisions, value) && cluster.Catalog.Groups.Length + 1 == revisions.Length;
        return isWhole ? first!.Revision : null;
    }

    /// <summary>The system group gets another revision first, so that a pause which has ended in any group is confirmed no more.</summary>
    /// <returns>Whether no group is paused.</returns>
    public async Task<bool> ResumeAsync(ulong[] revisions, ulong history)
    {
        CommandResult? first = await PutAsync(0, revisions[0], BitConverter.GetBytes(history));
        return IsDone(first) && await WriteToDataGroupsAsync(revisions, []) && IsDone(await PutAsync(0, first!.Revision, []));
    }

    private static bool IsDone(CommandResult? result) => result?.Status == CommandStatus.Done;

    private async Task<bool> WriteToDataGroupsAsync(ulong[] revisions, byte[] value) =>
        Array.TrueForAll(
            await Task.WhenAll(Enumerable.Range(1, revisions.Length - 1).Select(group => PutAsync(group, revisions[group], value))),
            IsDone
        );

    private Task<CommandResult?> PutAsync(int group, ulong revision, byte[] value) =>
        SendAsync(group, [SystemRecordBatch.IsUnchanged(SystemKeys.Pause, revision)], Operation.Put(SystemKeys.Pause, value));

    private async Task<CommandResult?> SendAsync(int group, Condition[] conditions, Operation operation)
    {
        byte[] batch = WriteBatch.Encode([new Command(conditions, [operation]) { Step = TransactionStep.Execute }]);
        ShardReply reply = await router.WriteToLeaderAsync((uint)group, new ShardRequest { Payload = batch, TimeoutMs = TimeoutMs });
        return reply.Status == ShardStatus.Ok ? WriteBatch.DecodeResults(reply.Payload)[0] : null;
    }
}
