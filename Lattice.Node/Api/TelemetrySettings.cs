using Lattice.Node.Settings;
using Microsoft.Extensions.Logging;
using static Lattice.Node.Settings.SettingDefinition;

namespace Lattice.Silo.Configuration;

/// <summary><c>[telemetry]</c></summary>
/// <param name="Endpoint">OTLP endpoint for metrics, traces and logs; null: OTEL_EXPORTER_OTLP_ENDPOINT, if it is set.</param>
/// <param name="Protocol">Protocol of the endpoint, as a value of OTEL_EXPORTER_OTLP_PROTOCOL.</param>
/// <param name="TraceOneIn">Sampling: one request in this many starts a trace; 0: none.</param>
public sealed record TelemetrySettings(Uri? Endpoint, string Protocol, int TraceOneIn)
{
    internal static IEnumerable<SettingDefinition> Schema =>
        [
            Optional(
                    "telemetry",
                    "otlp_endpoint",
                    "OTLP endpoint for metrics, traces and logs, for example \"http://127.0.0.1:4317\". Empty: the value of "
                        + "OTEL_EXPORTER_OTLP_ENDPOINT, if set."
                )
                .In("Telemetry.Endpoint"),
            Choice(
                    "telemetry",
                    "otlp_protocol",
                    [("grpc", "grpc"), ("http/protobuf", "http/protobuf")],
                    "Protocol of otlp_endpoint. Collectors usually listen on port 4317 for gRPC and on port 4318 for HTTP."
                )
                .In("Telemetry.Protocol"),
            Integer(
                "telemetry",
                "trace_one_in",
                1000,
                0,
                1_000_000,
                "Trace sampling: one request in this many starts a trace. 0: none. Requests that are part of a client's trace "
                    + "follow the client's sampling."
            ),
            Flag(
                    "telemetry",
                    "orleans_dashboard",
                    false,
                    "Serve the Orleans dashboard at /orleans/ on the [metrics] address. It profiles every call and shows the state of "
                        + "grains. For developers whose own grains run in the same silo as the node."
                )
                .In("OrleansDashboard"),
            Choice(
                    "telemetry",
                    "log_level",
                    [("info", LogLevel.Information), ("debug", LogLevel.Debug), ("warn", LogLevel.Warning)],
                    "Minimum level of log events. A change takes effect within seconds, without a restart."
                )
                .In("LogLevel"),
        ];
}
