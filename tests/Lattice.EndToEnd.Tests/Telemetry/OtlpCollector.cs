using System.Collections.Concurrent;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Telemetry;

internal sealed record CollectedSpan(string Trace, string Id, string Parent, string Name, string Scope);

/// <summary>A collector that receives and stores OTLP over HTTP.</summary>
internal sealed class OtlpCollector : IDisposable
{
    // Field numbers of opentelemetry/proto: requests contain resources, these contain scopes, and these contain spans, metrics or
    // records.
    private const int Resources = 1;
    private const int Scopes = 2;
    private const int Scope = 1;
    private const int ScopeName = 1;
    private const int Items = 2;

    private readonly ConcurrentQueue<CollectedSpan> _spans = new();
    private readonly ConcurrentDictionary<string, bool> _metrics = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<string> _logs = new();
    private readonly HttpSink _sink;

    public OtlpCollector() => _sink = new HttpSink((path, body) => Take(path, new ProtobufMessage(body)));

    public string Address => _sink.Address;

    public IReadOnlyCollection<CollectedSpan> Spans => _spans;

    public ICollection<string> Metrics => _metrics.Keys;

    public IReadOnlyCollection<string> Logs => _logs;

    public void Dispose() => _sink.Dispose();

    private void Take(string path, ProtobufMessage request)
    {
        foreach (ProtobufMessage scope in request.Messages(Resources).SelectMany(r => r.Messages(Scopes)))
        {
            string name = scope.Messages(Scope).Single().Text(ScopeName);
            foreach (ProtobufMessage item in scope.Messages(Items))
            {
                switch (path)
                {
                    case "/v1/traces":
                        _spans.Enqueue(new CollectedSpan(item.Hex(1), item.Hex(2), item.Hex(4), item.Text(5), name));
                        break;
                    case "/v1/metrics":
                        _metrics[item.Text(1)] = true;
                        break;
                    case "/v1/logs":
                        _logs.Enqueue(item.Messages(5).Single().Text(1));
                        break;
                    default:
                        throw new InvalidDataException($"Unexpected OTLP path {path}.");
                }
            }
        }
    }
}
