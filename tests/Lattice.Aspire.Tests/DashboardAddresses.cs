namespace Lattice.Aspire.Tests;

/// <summary>Free addresses for Aspire's dashboard, which serves without tokens.</summary>
internal sealed class DashboardAddresses
{
    public string Page { get; } = Free();

    /// <summary>Settings of an AppHost.</summary>
    public IReadOnlyDictionary<string, string> Settings =>
        new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["ASPNETCORE_URLS"] = Page,
            ["ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL"] = _telemetry,
            ["ASPIRE_RESOURCE_SERVICE_ENDPOINT_URL"] = _resources,
            ["ASPIRE_ALLOW_UNSECURED_TRANSPORT"] = "true",
            ["ASPIRE_DASHBOARD_UNSECURED_ALLOW_ANONYMOUS"] = "true",

            // Aspire's own choice would include the ports that other tests have reserved.
            ["ASPIRE_PROXYLESS_ENDPOINT_PORT_RANGE"] = "31000-32767",
        };

    private readonly string _telemetry = Free();
    private readonly string _resources = Free();

    private static string Free() => $"http://localhost:{Ports.Free()}";
}
