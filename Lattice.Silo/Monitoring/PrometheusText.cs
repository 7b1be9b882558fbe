using System.Diagnostics;
using System.Globalization;
using System.Text;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Lattice.Silo.Monitoring;

/// <summary>
/// Writes metrics in the text format of Prometheus, version 0.0.4. The names of the instruments are those of the metrics, because
/// alert rules of operators depend on them.
/// </summary>
internal sealed class PrometheusText
{
    private readonly StringBuilder _text = new();

    /// <inheritdoc/>
    public override string ToString() => _text.ToString();

    /// <summary>Writes the attributes of the process as labels of a metric.</summary>
    public void WriteTarget(IEnumerable<KeyValuePair<string, object>> attributes)
    {
        WriteHead("target_info", "gauge", "Target metadata");
        WriteSample("target_info", Labels(attributes!), "1");
    }

    /// <summary>Writes the metrics of the process, with the names that all clients of Prometheus use.</summary>
    public void WriteProcess(long maxFiles)
    {
        using Process process = Process.GetCurrentProcess();
        Add("process_cpu_seconds_total", "counter", "Processor time of the process.", process.TotalProcessorTime.TotalSeconds);
        Add("process_max_fds", "gauge", "Limit of open files.", maxFiles);
        Add("process_open_fds", "gauge", "Open files and sockets.", process.HandleCount);
        Add("process_resident_memory_bytes", "gauge", "Resident memory of the process.", process.WorkingSet64);
        Add("process_start_time_seconds", "gauge", "Unix time of the start.", new DateTimeOffset(process.StartTime).ToUnixTimeSeconds());

        void Add(string name, string kind, string help, double value)
        {
            WriteHead(name, kind, help);
            WriteSample(name, "", Number(value));
        }
    }

    /// <summary>Writes a metric with all its points.</summary>
    public void Write(Metric metric)
    {
        string kind = metric.MetricType switch
        {
            MetricType.LongSum or MetricType.DoubleSum => "counter",
            MetricType.Histogram => "histogram",
            _ => "gauge",
        };
        WriteHead(metric.Name, kind, metric.Description);
        foreach (ref readonly MetricPoint point in metric.GetMetricPoints())
        {
            string labels = Labels(point.Tags);
            switch (metric.MetricType)
            {
                case MetricType.Histogram:
                    WriteHistogram(metric.Name, labels, point);
                    break;
                case MetricType.LongSum or MetricType.LongSumNonMonotonic:
                    WriteSample(metric.Name, labels, Number(point.GetSumLong()));
                    break;
                case MetricType.DoubleSum or MetricType.DoubleSumNonMonotonic:
                    WriteSample(metric.Name, labels, Number(point.GetSumDouble()));
                    break;
                case MetricType.LongGauge:
                    WriteSample(metric.Name, labels, Number(point.GetGaugeLastValueLong()));
                    break;
                case MetricType.DoubleGauge:
                    WriteSample(metric.Name, labels, Number(point.GetGaugeLastValueDouble()));
                    break;
                default:
                    throw new NotSupportedException($"The metric {metric.Name} has the type {metric.MetricType}.");
            }
        }
    }

    private void WriteHistogram(string name, string labels, MetricPoint point)
    {
        string others = labels.Length == 0 ? "" : labels + ",";
        long count = 0;
        foreach (HistogramBucket bucket in point.GetHistogramBuckets())
        {
            count += bucket.BucketCount;
            WriteSample($"{name}_bucket", $"{others}le=\"{Number(bucket.ExplicitBound)}\"", Number(count));
        }

        WriteSample($"{name}_sum", labels, Number(point.GetHistogramSum()));
        WriteSample($"{name}_count", labels, Number(point.GetHistogramCount()));
    }

    private void WriteHead(string name, string kind, string help)
    {
        string line = help.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\n", @"\n", StringComparison.Ordinal);
        _text.Append(CultureInfo.InvariantCulture, $"# TYPE {name} {kind}\n# HELP {name} {line}\n");
    }

    private void WriteSample(string name, string labels, string value) =>
        _text.Append(name).Append('{').Append(labels).Append("} ").Append(value).Append('\n');

    private static string Labels(ReadOnlyTagCollection tags)
    {
        var labels = new List<KeyValuePair<string, object?>>(tags.Count);
        foreach (KeyValuePair<string, object?> tag in tags)
        {
            labels.Add(tag);
        }

        return Labels(labels);
    }

    private static string Labels(IEnumerable<KeyValuePair<string, object?>> tags) =>
        string.Join(',', tags.DistinctBy(tag => LabelName(tag.Key)).Select(tag => $"{LabelName(tag.Key)}=\"{Escape(tag.Value)}\""));

    // Attributes of the process come from the environment. One invalid or repeated name makes Prometheus drop the whole page.
    private static string LabelName(string key)
    {
        string name = string.Concat(key.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));
        return name.Length > 0 && char.IsAsciiLetter(name[0]) ? name : $"key_{name}";
    }

    private static string Escape(object? value) =>
        (Convert.ToString(value, CultureInfo.InvariantCulture) ?? "")
            .Replace(@"\", @"\\", StringComparison.Ordinal)
            .Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", @"\n", StringComparison.Ordinal);

    private static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);

    private static string Number(double value) =>
        double.IsPositiveInfinity(value) ? "+Inf"
        : double.IsNegativeInfinity(value) ? "-Inf"
        : value.ToString(CultureInfo.InvariantCulture);
}
