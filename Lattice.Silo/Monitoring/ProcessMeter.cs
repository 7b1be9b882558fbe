using System.Diagnostics;
using System.Diagnostics.Metrics;
using Lattice.Embedded.Connections;

namespace Lattice.Silo.Monitoring;

/// <summary>The metrics of the process, with the names that all clients of Prometheus use.</summary>
internal sealed class ProcessMeter : Meter
{
    public new const string Name = "Lattice.Process";

    public ProcessMeter()
        : base(Name)
    {
        CreateObservableCounter(
            "process_cpu_seconds_total",
            () => Environment.CpuUsage.TotalTime.TotalSeconds,
            description: "Processor time of the process."
        );
        CreateObservableGauge("process_max_fds", () => OpenFileLimit.Value, description: "Limit of open files.");
        AddGauge("process_open_fds", "Open files and sockets.", process => process.HandleCount);
        AddGauge("process_resident_memory_bytes", "Resident memory of the process.", process => process.WorkingSet64);
        AddGauge("process_start_time_seconds", "Unix time of the start.", process =>
            new DateTimeOffset(process.StartTime).ToUnixTimeSeconds()
        );
    }

    private void AddGauge(string name, string description, Func<Process, long> read)
    {
        CreateObservableGauge(name, Observe, description: description);

        long Observe()
        {
            using Process process = Process.GetCurrentProcess();
            return read(process);
        }
    }
}
