using Lattice.Core.Hosting;
using Lattice.Node.Routing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Embedded.Membership;

/// <summary>
/// Refreshes Orleans' membership whenever the table in the system group has changed, so that all nodes see a change immediately.
/// </summary>
internal sealed partial class MembershipChangeListener(
    ReplicaHost host,
    ISystemRecordStore system,
    ReplicatedMembershipTable table,
    IClusterMembershipService membership,
    ILogger<MembershipChangeListener> logger
) : BackgroundService
{
    private readonly SemaphoreSlim _news = new(0, 1);

    // Revision of the table that Orleans has read; 0: read the table regardless of its revision.
    private ulong _known;

    public override void Dispose()
    {
        _news.Dispose();
        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        host.SystemChanged += Tell;
        table.Entered += TellInAnyCase;
        try
        {
            while (true)
            {
                await _news.WaitAsync(stoppingToken).ConfigureAwait(false);
                await RefreshAsync(stoppingToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node stops.
        }
        finally
        {
            host.SystemChanged -= Tell;
            table.Entered -= TellInAnyCase;
        }
    }

    private async Task RefreshAsync(CancellationToken cancellation)
    {
        try
        {
            // The event also covers other records of the system group.
            if (
                await system.ReadHereAsync(SiloRecord.Key).ConfigureAwait(false) is { Revision: not 0 } record
                && record.Revision != Volatile.Read(ref _known)
            )
            {
                Volatile.Write(ref _known, record.Revision);
                await membership.Refresh(default, cancellation).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // Orleans also reads the table every few seconds.
            LogNotRead(e.Message);
        }
    }

    private void TellInAnyCase()
    {
        Volatile.Write(ref _known, 0);
        Tell();
    }

    private void Tell()
    {
        try
        {
            _news.Release();
        }
        catch (Exception e) when (e is SemaphoreFullException or ObjectDisposedException)
        {
            // A refresh is already pending, or the node has stopped.
            return;
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "The membership table could not be read after a change: {Problem}")]
    private partial void LogNotRead(string problem);
}
