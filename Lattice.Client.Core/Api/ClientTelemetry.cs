using System.Diagnostics;
using System.Diagnostics.Metrics;
using Lattice.Client.Core;
using Lattice.Grains.Requests;

namespace Lattice.Client;

/// <summary>A span and a duration for each operation, by OpenTelemetry's semantic conventions for databases.</summary>
public static class ClientTelemetry
{
    /// <summary>Name of the meter and of the activity source. Pass it to <c>AddMeter</c> and <c>AddSource</c>.</summary>
    public const string Name = "LatticeKv.Client";

    private static readonly ActivitySource Source = new(Name);
    private static readonly Histogram<double> Duration = new Meter(Name).CreateHistogram(
        "db.client.operation.duration",
        "s",
        "Duration of database client operations.",
        tags: null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] }
    );

    /// <summary>Callers check this first, so that an operation without a listener allocates nothing.</summary>
    internal static bool IsEnabled => Duration.Enabled || Source.HasListeners();

    internal static bool IsTraced => Source.HasListeners() || ClientActivity.Source.HasListeners();

    internal static string NameOf(Command command) =>
        command switch
        {
            { Step: not null } => "lease",
            { Conditions.Count: > 1 } or { Operations.Count: not 1 } => "transaction",
            _ => command.Operations[0].Kind switch
            {
                OperationKind.Put => command.Conditions.Count == 0 ? "put" : "compare_and_set",
                OperationKind.Delete => "delete",
                OperationKind.Increment => "increment",
                OperationKind.Expire => "expire",
                _ => "transaction",
            },
        };

    /// <summary>Measures an operation with all its attempts. Keys, values and messages, which may quote keys, are not recorded.</summary>
    internal static async Task<T> MeasureAsync<TState, T>(string operation, string cluster, TState state, Func<TState, Task<T>> run)
    {
        var tags = new TagList { { "db.system.name", "lattice" }, { "db.operation.name", operation } };
        if (cluster.Length > 0)
        {
            tags.Add("db.namespace", cluster);
        }

        using Activity? activity =
            Source.HasListeners() && !BackgroundWork.IsActive
                ? Source.StartActivity($"{operation} {cluster}".TrimEnd(), ActivityKind.Client, parentContext: default, tags)
                : null;
        long began = Stopwatch.GetTimestamp();
        try
        {
            return await run(state).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            tags.Add("error.type", e.GetType().FullName);
            activity?.SetStatus(ActivityStatusCode.Error).SetTag("error.type", e.GetType().FullName);
            throw;
        }
        finally
        {
            Duration.Record(Stopwatch.GetElapsedTime(began).TotalSeconds, tags);
        }
    }
}
