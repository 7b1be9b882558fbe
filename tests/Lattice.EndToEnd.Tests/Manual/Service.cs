using System.Globalization;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>A service on a <see cref="SystemdMachine"/>, as systemd reports it.</summary>
internal sealed class Service(SystemdMachine machine, string unit)
{
    /// <summary>Automatic restarts after a failure. The property <c>NRestarts</c> would forget them at a manual start.</summary>
    public int Restarts => Journal.AsSpan().Count("Scheduled restart job");

    public bool IsActive => Property("ActiveState") == "active";

    public int LastExitCode => int.Parse(Property("ExecMainStatus"), CultureInfo.InvariantCulture);

    public string Journal => machine.Shell($"journalctl --unit {unit}");

    public string Property(string name) => machine.Shell($"systemctl show --value --property {name} {unit}");

    public void Pause() => machine.Shell($"systemctl kill --signal STOP {unit}");
}
