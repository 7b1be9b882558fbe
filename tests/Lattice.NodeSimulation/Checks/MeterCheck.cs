using System.Diagnostics.Metrics;
using Lattice.Core.Telemetry;

namespace Lattice.NodeSimulation.Checks;

/// <summary>.NET keeps a meter until it is disposed. Its gauges then keep the node, and with it the whole run, in memory.</summary>
internal static class MeterCheck
{
    /// <summary>Describes a metric that has outlived its node; null if there is none.</summary>
    public static string? FindLeak()
    {
        List<Instrument> published = [];
        using var listener = new MeterListener { InstrumentPublished = (instrument, _) => published.Add(instrument) };
        listener.Start();
        return published.Find(instrument => instrument.Meter.Name == LatticeMeter.Name) is { } leaked
            ? $"The metric {leaked.Name} has outlived its node, and keeps the run in memory."
            : null;
    }
}
