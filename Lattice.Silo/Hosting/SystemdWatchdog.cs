using System.Globalization;
using Microsoft.Extensions.Hosting.Systemd;

namespace Lattice.Silo.Hosting;

/// <summary>
/// Sends keep-alive notifications to the systemd watchdog, from the first start of the node to the end of the process. A restart
/// within the process may take longer than the watchdog timeout. The watchdog covers the process, not the groups: if it restarted
/// a node that is busy with a large snapshot, the work would only begin again.
/// </summary>
internal sealed class SystemdWatchdog(ISystemdNotifier systemd, TimeProvider time) : IDisposable
{
    /// <summary>Set by systemd: watchdog timeout in microseconds.</summary>
    private const string Variable = "WATCHDOG_USEC";

    private static readonly ServiceState Alive = new("WATCHDOG=1");

    private ITimer? _timer;

    /// <summary>Starts the notifications.</summary>
    public void Begin()
    {
        if (
            _timer is null
            && long.TryParse(
                Environment.GetEnvironmentVariable(Variable),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out long deadline
            )
            && deadline > 0
        )
        {
            // Several notifications per timeout, so that a late one does no harm.
            _timer = time.CreateTimer(_ => systemd.Notify(Alive), null, TimeSpan.Zero, TimeSpan.FromMicroseconds(deadline) / 4);
        }
    }

    public void Dispose() => _timer?.Dispose();
}
