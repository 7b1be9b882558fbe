using System.Buffers.Binary;
using Lattice.Client.Core.Gateways;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Transactions;

namespace Lattice.Client.Core.Groups;

/// <summary>Grants, renews and revokes leases (<see cref="LeaseCommands"/>).</summary>
internal sealed class ClusterLeases(ILatticeClient client, ShardMap map, Func<uint, GroupReader> readerOf, ClientRuntime runtime)
{
    /// <exception cref="ArgumentOutOfRangeException">A lease cannot have the time to live.</exception>
    public static void CheckTimeToLive(TimeSpan timeToLive)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(timeToLive, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(timeToLive, TimeSpan.FromDays(365));
    }

    public async Task<ulong> GrantAsync(TimeSpan timeToLive, CancellationToken cancellation)
    {
        CheckTimeToLive(timeToLive);
        OwnerTag owner = (await map.GetAsync(cancellation).ConfigureAwait(false)).Owner;
        while (true)
        {
            ulong lease = owner.Mark(runtime.NextId());
            if (await PutAsync(Condition.IsAbsent(SystemKeys.Lease(lease)), timeToLive, cancellation).ConfigureAwait(false))
            {
                return lease;
            }
        }
    }

    public Task<bool> RenewAsync(ulong lease, TimeSpan timeToLive, CancellationToken cancellation) =>
        PutAsync(Condition.Exists(SystemKeys.Lease(lease)), timeToLive, cancellation);

    public async Task<LeaseInfo?> GetAsync(ulong lease, CancellationToken cancellation) =>
        await client.GetAsync(SystemKeys.Lease(lease), cancellation: cancellation).ConfigureAwait(false) is { ExpiresAt: { } end } record
            ? new LeaseInfo(lease, TimeSpan.FromMilliseconds(BinaryPrimitives.ReadInt64LittleEndian(record.Value.Span)), end)
            : null;

    public async Task<bool> RevokeAsync(ulong lease, CancellationToken cancellation)
    {
        var end = new Command([], [Operation.Delete(SystemKeys.Lease(lease))]) { Step = TransactionStep.Execute };
        bool existed = (await client.ExecuteAsync(end, cancellation).ConfigureAwait(false)).Records[0] is not null;
        try
        {
            for (bool isLast = false; !isLast; )
            {
                List<KeyRevision> attachments = await ReadAttachmentsAsync(lease, cancellation).ConfigureAwait(false);
                isLast = LeaseCommands.AreReleasedAtOnce(attachments);
                if (attachments is not [])
                {
                    await client.ExecuteAsync(LeaseCommands.Release(attachments), cancellation).ConfigureAwait(false);
                }
            }
        }
        catch (LatticeException e)
        {
            throw new LatticeTimeoutException(
                "The lease has ended, but its records may still exist. The cluster deletes them when it can.",
                e
            );
        }

        return existed;
    }

    private async Task<bool> PutAsync(Condition condition, TimeSpan timeToLive, CancellationToken cancellation)
    {
        CheckTimeToLive(timeToLive);
        byte[] value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(value, (long)timeToLive.TotalMilliseconds);
        var put = new Command([condition], [Operation.Put(condition.Key, value, timeToLive)]) { Step = TransactionStep.Execute };
        return (await client.ExecuteAsync(put, cancellation).ConfigureAwait(false)).Status == CommandStatus.Done;
    }

    private async Task<List<KeyRevision>> ReadAttachmentsAsync(ulong lease, CancellationToken cancellation)
    {
        byte[] prefix = SystemKeys.Attachment(lease, default);
        int slot = SlotHash.SlotOf(prefix);
        var found = new List<KeyRevision>();
        var page = new ScanPage(prefix, SystemKeys.After(prefix), 0, KeysOnly: true);
        while (!page.From.IsEmpty && found.Count < LeaseCommands.MaxReleased)
        {
            ScanResult result = await map.ReadAsync(
                    known => readerOf(known.GroupOf(slot)).ScanAsync(page, known.SlotsOf(known.GroupOf(slot)), cancellation),
                    cancellation
                )
                .ConfigureAwait(false);
            found.AddRange(result.Records.Select(record => new KeyRevision(record.Key, record.Record.Revision)));
            page = page with { From = result.Next };
        }

        return found;
    }
}
