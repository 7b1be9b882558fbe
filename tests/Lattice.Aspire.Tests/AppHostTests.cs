using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Lattice.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Lattice.Aspire.Tests;

/// <summary>Uses the running development cluster as a developer does.</summary>
[Full(Part.Applications)]
public sealed class AppHostTests(DevelopmentCluster cluster) : IClassFixture<DevelopmentCluster>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    // The request in the service, the client's call, and steps on the leader.
    private static readonly string[] WriteSpans =
    [
        "PUT /records/{key}",
        "lattice.write",
        "lattice.propose",
        "lattice.replicate",
        "lattice.apply",
    ];

    [Fact]
    public async Task A_write_through_the_service_is_one_trace_up_to_the_applied_entry()
    {
        using HttpClient service = cluster.Application.CreateHttpClient("web-service");
        using var value = new StringContent("hello");
        using HttpResponseMessage written = await service.PutAsync(new Uri("records/greeting", UriKind.Relative), value);

        Assert.Equal(HttpStatusCode.OK, written.StatusCode);
        Assert.Equal("hello", await service.GetStringAsync(new Uri("records/greeting", UriKind.Relative)));

        using HttpClient dashboard = cluster.CreateDashboardClient();
        await Eventually.HoldsAsync(
            async () => Traces(await dashboard.GetStringAsync(new Uri("api/telemetry/spans?limit=100000", UriKind.Relative))),
            traces => traces.Any(spans => spans.IsSupersetOf(WriteSpans)),
            Timeout,
            "the dashboard has the trace of the write"
        );
    }

    [Fact]
    public async Task The_shop_ships_an_order_gives_points_for_it_and_takes_its_coupon_once()
    {
        using HttpClient shop = cluster.Application.CreateHttpClient("shop", "http");
        Assert.Contains("<h1>Shop</h1>", await GetAsync(""), StringComparison.Ordinal);
        await Assert.AllAsync(["ada?item=tea", "ada?item=honey", "bob?item=tea", "ada/order?coupon=x"], async call =>
            Assert.Equal(HttpStatusCode.OK, await PostAsync(call))
        );

        Assert.Equal(HttpStatusCode.Conflict, await PostAsync("bob/order?coupon=x"));

        await Eventually.HoldsAsync(
            () => GetAsync("customers/ada"),
            ada => ada.EndsWith("\"isShipped\":true}],\"points\":2}", StringComparison.Ordinal),
            Timeout,
            "the order is shipped"
        );
        Assert.Matches("""^{"cart":\["tea"],"expires":"[^"]+","orders":\[],"points":0}$""", await GetAsync("customers/bob"));
        Assert.Contains("""["tea","honey"]""", await GetAsync("orders?after="), StringComparison.Ordinal);

        Task<string> GetAsync(string path) => shop.GetStringAsync(new Uri(path, UriKind.Relative));

        async Task<HttpStatusCode> PostAsync(string call)
        {
            using HttpResponseMessage answer = await shop.PostAsync(new Uri($"carts/{call}", UriKind.Relative), null);
            return answer.StatusCode;
        }
    }

    [Theory]
    [InlineData("lattice-1")]
    [InlineData("web-service")]
    public async Task The_dashboard_assigns_telemetry_to_its_resource(string name)
    {
        Assert.True(cluster.Application.ResourceNotifications.TryGetCurrentState(name, out ResourceEvent? resource));

        using HttpClient dashboard = cluster.CreateDashboardClient();
        await Eventually.HoldsAsync(
            () => dashboard.GetStringAsync(new Uri("api/telemetry/resources", UriKind.Relative)),
            resources => resources.Contains($"\"{resource.ResourceId}\"", StringComparison.Ordinal),
            Timeout,
            "the dashboard has telemetry of the resource"
        );
    }

    [Theory]
    [InlineData("lattice-2", "snapshot")]
    [InlineData("lattice-2", "transfer-leadership")]
    [InlineData("lattice", "balance-leaders")]
    public async Task Commands_of_the_dashboard_succeed(string resource, string command)
    {
        ExecuteCommandResult result = await cluster.Application.ResourceCommands.ExecuteCommandAsync(resource, command);

        Assert.True(result.Success, result.Message);
    }

    [Theory]
    [InlineData("http", "v1/records?prefix=")]
    [InlineData("metrics", "api/cluster")]
    public async Task A_node_rejects_another_user(string endpoint, string route)
    {
        var url = new Uri(cluster.Application.GetEndpoint("lattice-1", endpoint), route);
        string[] asOtherUser = ["--reuid", "65534", "--regid", "65534", "--clear-groups", "curl", "--silent", url.AbsoluteUri];

        using Process curl = Process.Start(new ProcessStartInfo("setpriv", asOtherUser) { RedirectStandardOutput = true })!;

        Assert.Contains("its own user", await curl.StandardOutput.ReadToEndAsync().WaitAsync(Timeout), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_application_connects_with_the_connection_string_and_is_healthy()
    {
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.Configuration["ConnectionStrings:state"] = await cluster.Application.GetConnectionStringAsync("lattice");
        builder.AddLatticeClient("state");
        using IHost host = builder.Build();
        await host.StartAsync();

        LatticeClient client = host.Services.GetRequiredService<LatticeClient>();
        await client.PutAsync("application", "connected");
        HealthReport health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

        Assert.Equal(HealthStatus.Healthy, Assert.Contains("Lattice", health.Entries).Status);
        await host.StopAsync();
    }

    // Names of the spans of each trace, from OTLP's JSON.
    private static List<HashSet<string>> Traces(string response)
    {
        using JsonDocument document = JsonDocument.Parse(response);
        return
        [
            .. document
                .RootElement.GetProperty("data")
                .GetProperty("resourceSpans")
                .EnumerateArray()
                .SelectMany(resource => resource.GetProperty("scopeSpans").EnumerateArray())
                .SelectMany(scope => scope.GetProperty("spans").EnumerateArray())
                .GroupBy(span => span.GetProperty("traceId").GetString(), span => span.GetProperty("name").GetString()!)
                .Select(trace => trace.ToHashSet(StringComparer.Ordinal)),
        ];
    }
}
