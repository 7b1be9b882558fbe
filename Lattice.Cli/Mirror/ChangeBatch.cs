using Lattice.Client;
using Lattice.Client.Core.Commits;
using Lattice.Client.Core.Watches;
using Lattice.Grains.Requests;

namespace Lattice.Cli.Mirror;

/// <summary>The last change of each key between two positions of a watch. It never ends within a transaction of one group.</summary>
internal sealed class ChangeBatch(WatchToken start)
{
    private const int MaxBytes = 8 << 20;
    private const int BytesPerChange = 400;

    // A watch would wait for an unavailable group without an end.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private long _bytes;
    private ulong _lastRevision;

    /// <summary>Null stands for a record that was deleted.</summary>
    public Dictionary<ReadOnlyMemory<byte>, LatticeRecord?> Records { get; } = new(KeyComparer.Instance);

    /// <summary>The expiries that have changed after the last write of their record.</summary>
    public Dictionary<ReadOnlyMemory<byte>, DateTimeOffset?> Expiries { get; } = new(KeyComparer.Instance);

    public WatchToken End { get; private set; } = start;

    /// <summary>Whether it ends after all writes that were acknowledged before it was read.</summary>
    public bool HasCaughtUp { get; private set; }

    public bool IsEmpty => Records.Count + Expiries.Count == 0;

    public static KeyRange RangeOf(IMirrorSource source) => new(source.Ranges[0].From, source.Ranges[^1].To);

    /// <exception cref="LatticeWatchExpiredException">The cluster no longer has the changes, or its history has changed.</exception>
    /// <exception cref="TimeoutException">A group does not answer.</exception>
    public static async Task<ChangeBatch> ReadAsync(
        ILatticeClient client,
        IMirrorSource source,
        WatchToken after,
        CancellationToken cancellation
    )
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Timeout);
        var batch = new ChangeBatch(after);
        try
        {
            await foreach (
                Change change in client.WatchAsync(
                    RangeOf(source),
                    after,
                    WatchOptions.ReportProgress | ExpiryChanges.Option,
                    deadline.Token
                )
            )
            {
                if (change.Kind == ChangeKind.Progress)
                {
                    (batch.End, batch.HasCaughtUp) = (change.Token!, true);
                    break;
                }

                if (batch._bytes > MaxBytes && change.Revision != batch._lastRevision)
                {
                    break;
                }

                batch.Add(change, source);
            }
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException("The cluster does not deliver its changes. Check 'lattice status'.", e);
        }

        await batch.AddFirstPartsAsync(client, source, cancellation);
        return batch;
    }

    private void Add(Change change, IMirrorSource source)
    {
        (End, _lastRevision) = (change.Token!, change.Revision);
        _bytes += BytesPerChange + change.Key.Length + (change.Record?.Value.Length ?? 0);
        if (source.TableOf(change.Key.Span) is null && source.FirstKeyOf(change.Key.Span) is null)
        {
            return;
        }

        if (change.Kind == ExpiryChanges.Kind)
        {
            Expiries[change.Key] = change.Record!.ExpiresAt;
        }
        else
        {
            Records[change.Key] = change.Record;
            Expiries.Remove(change.Key);
        }
    }

    /// <summary>A restore writes the parts of a large value one by one, so the last one may come long after the first.</summary>
    private async Task AddFirstPartsAsync(ILatticeClient client, IMirrorSource source, CancellationToken cancellation)
    {
        foreach (ReadOnlyMemory<byte> written in Records.Where(change => change.Value is not null).Select(change => change.Key).ToList())
        {
            if (source.FirstKeyOf(written.Span) is { } first && source.TableOf(first) is not null && !Records.ContainsKey(first))
            {
                Records[first] = await client.GetAsync(first, cancellation: cancellation);
            }
        }
    }
}
