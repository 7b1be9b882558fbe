using System.Diagnostics;
using Lattice.Client;
using Lattice.Client.Core.Groups;
using Lattice.Client.Core.Recipes;
using Lattice.Client.Core.Watches;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Cli.Export;

/// <summary>Reads the records of a range as of one moment, with their leases (<c>docs/internals/watches.md</c>).</summary>
/// <param name="client">A client of the cluster. It needs only the permission to read the range.</param>
/// <param name="range">The keys.</param>
/// <param name="table">Receives the records.</param>
internal sealed class RangeExport(LatticeClient client, KeyRange range, ExportTable table)
{
    private const int MaxRounds = 1000;
    private const WatchOptions Contents = WatchOptions.ReportProgress | ExpiryChanges.Option;

    // The groups keep only a limited size of changes, so these are fetched during the scan.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private WatchToken? _position;

    /// <summary>Reads all records of the range.</summary>
    public async Task ReadAsync(CancellationToken cancellation)
    {
        await ReadLeasesAsync(cancellation);

        // A watch makes the groups record changes for some minutes, and needs free space on their disks. So it is the last resort.
        if (!await TryReadOnePageAsync(cancellation) && !await TryReadIdleGroupsAsync(cancellation))
        {
            table.ClearRecords();
            await ReadWithChangesAsync(cancellation);
        }

        await ReadLeasesAsync(cancellation);
    }

    /// <summary>Reads a beginning of the range that has at least this many records at that moment, or else the whole range.</summary>
    public async Task ReadFirstAsync(int count, CancellationToken cancellation)
    {
        // Records may be deleted between the search for the end and the export.
        for (long wanted = count; await FindKeyAfterAsync(wanted, cancellation) is { } end; wanted *= 2)
        {
            await new RangeExport(client, range with { To = end.Key }, table).ReadAsync(cancellation);
            if (table.Read().Skip(count - 1).Any())
            {
                return;
            }

            table.ClearRecords();
        }

        await ReadAsync(cancellation);
    }

    private async Task<ScannedRecord?> FindKeyAfterAsync(long count, CancellationToken cancellation)
    {
        long read = 0;
        await foreach (
            ScannedRecord found in ILimitedScans.Of(client, range, uint.CreateSaturating(count + 1), keysOnly: true, cancellation)
        )
        {
            if (++read > count)
            {
                return found;
            }
        }

        return null;
    }

    private async Task<bool> TryReadOnePageAsync(CancellationToken cancellation)
    {
        IReadOnlyList<ScannedRecord>? page = await client.TryReadOnePageAsync(range, cancellation);
        foreach (ScannedRecord found in page ?? [])
        {
            table.AddScanned(found);
        }

        return page is not null;
    }

    private async Task<bool> TryReadIdleGroupsAsync(CancellationToken cancellation)
    {
        (uint Group, ulong Applied)[] before = await client.ReadAppliedIndexesAsync(range, cancellation);
        return await ScanWhileAsync(IsIdleAsync, cancellation);

        async Task<bool> IsIdleAsync() => Enumerable.SequenceEqual(before, await client.ReadAppliedIndexesAsync(range, cancellation));
    }

    private async Task ReadWithChangesAsync(CancellationToken cancellation)
    {
        await DemandExpiryChangesAsync(cancellation);
        _position = await client.GetWatchTokenAsync(range, cancellation);
        await ScanWhileAsync(ApplyChangesAsync, cancellation);
        await ReadLeasesAsync(cancellation);
        await ApplyChangesAsync();
        await CompleteTransactionsAsync(cancellation);

        async Task<bool> ApplyChangesAsync()
        {
            await CatchUpAsync(Apply, cancellation);
            return true;
        }
    }

    private async Task DemandExpiryChangesAsync(CancellationToken cancellation)
    {
        if (!(await client.GetTopologyAsync(cancellation)).HasExpiryChanges)
        {
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                "Records were written during the export, and below feature level 7 it could miss a new expiry. Nothing was exported. "
                    + "Upgrade and start all nodes, and run 'lattice admin finalize-upgrade'. "
                    + "Until then, export while no one writes, or use 'lattice backup'."
            );
        }
    }

    /// <summary>Each round has the rest of all transactions of which an earlier round had a part.</summary>
    private async Task CompleteTransactionsAsync(CancellationToken cancellation)
    {
        Topology topology = await client.GetTopologyAsync(cancellation);
        var cut = new ChangeCut(key => topology.GroupOf(SlotHash.SlotOf(key.Span)));
        await CatchUpAsync(ApplyAndInclude, cancellation);
        for (int round = 0; round < MaxRounds; round++)
        {
            await CatchUpAsync(cut.AddLater, cancellation);
            List<Change> missing = cut.TakeMissing();
            if (missing.Count == 0)
            {
                return;
            }

            missing.ForEach(Apply);
        }

        throw new LatticeOverloadedException("The export found no end between transactions. Repeat it, or use 'lattice backup'.");

        void ApplyAndInclude(Change change)
        {
            Apply(change);
            cut.Include(change);
        }
    }

    /// <summary>Scans the range, and runs a check at intervals and at the end. Returns false as soon as that fails.</summary>
    private async Task<bool> ScanWhileAsync(Func<Task<bool>> check, CancellationToken cancellation)
    {
        long checkedAt = Stopwatch.GetTimestamp();
        await foreach (ScannedRecord found in client.ScanAsync(range.From, range.To, cancellation: cancellation))
        {
            table.AddScanned(found);
            if (Stopwatch.GetElapsedTime(checkedAt) >= CheckInterval)
            {
                if (!await check())
                {
                    return false;
                }

                checkedAt = Stopwatch.GetTimestamp();
            }
        }

        return await check();
    }

    private void Apply(Change change)
    {
        if (change.Kind == ExpiryChanges.Kind)
        {
            table.AddExpiry(change.Key, change.Record!.Revision, change.Record.ExpiresAt);
        }
        else
        {
            table.AddChange(change.Key, change.Record);
        }
    }

    /// <summary>Fetches further changes: at least those of all transactions that were committed before this call.</summary>
    private async Task CatchUpAsync(Action<Change> handle, CancellationToken cancellation)
    {
        // A watch would wait for an unavailable group without an end.
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(client.RequestTimeout);
        try
        {
            await foreach (Change change in client.WatchAsync(range, _position, Contents, timeout.Token))
            {
                if (change.Kind == ChangeKind.Progress)
                {
                    _position = change.Token;
                    return;
                }

                handle(change);
            }
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                "The changes during the export could not be read in time. Nothing was exported. "
                    + "Check 'lattice status', or raise --timeout.",
                e
            );
        }
        catch (LatticeWatchExpiredException e)
        {
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                "The cluster has dropped changes that were made during the export. Nothing was exported. "
                    + "Repeat it. If it fails again, raise [storage] keep_changes_mb, or use 'lattice backup'.",
                e
            );
        }
    }

    /// <summary>Watches do not report attachments. So they are read before and after the records, and both results count.</summary>
    private async Task ReadLeasesAsync(CancellationToken cancellation)
    {
        byte[] first = SystemKeys.Start(SystemKind.Attachment);
        try
        {
            await foreach (
                ScannedRecord found in client.ScanAsync(first, SystemKeys.After(first), keysOnly: true, cancellation: cancellation)
            )
            {
                ReadOnlySpan<byte> key = found.Key.Span;
                if (SystemKeys.KindOf(key) == SystemKind.Attachment && range.Contains(SystemKeys.AttachedKey(key)))
                {
                    table.AddAttachment(SystemKeys.AttachedKey(key), found.Record.Revision, SystemKeys.LeaseOf(key));
                }
            }
        }
        catch (LatticeAccessException e) when (e.Refusal == AccessRefusal.OutsideGrant)
        {
            throw new CommandFailedException(
                ExitCodes.NotPermitted,
                "Nodes before version 0.7.0 show no leases to a token without a role, so an import would make leased records permanent. "
                    + "Nothing was exported. Use a token with the role read, or upgrade the nodes.",
                e
            );
        }
    }
}
