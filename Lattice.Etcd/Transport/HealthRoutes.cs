using Lattice.Etcd.Services;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Lattice.Etcd.Transport;

/// <summary>The routes for probes, with the answers of etcd 3.5. They need no token.</summary>
internal static class HealthRoutes
{
    public static void Map(WebApplication app, EtcdLayer layer)
    {
        const string Version = $$"""{"etcdserver":"{{MaintenanceService.Version}}","etcdcluster":"3.5.0"}""";
        Check[] live = [new("serializable_read", _ => Task.FromResult(true))];
        Check[] ready =
        [
            new("data_corruption", _ => Task.FromResult(layer.Space.Damage is null)),
            new("serializable_read", _ => Task.FromResult(layer.Space.Position is not null)),
            new("linearizable_read", http => HasMajorityAsync(http, layer)),
        ];
        app.MapGet("/version", http => WriteAsync(http, isWell: true, JsonGateway.ContentType, Version));
        app.MapGet("/health", http => HealthAsync(http, layer));
        app.MapGet("/livez", http => ProbeAsync(http, live));
        app.MapGet("/readyz", http => ProbeAsync(http, ready));
    }

    private static async Task<bool> HasMajorityAsync(HttpContext http, EtcdLayer layer) =>
        layer.Group.Leader != 0
        && !layer.LeaderLacksLayer
        && await layer.Barrier.TryPassAsync(layer.Options.RequestTimeout, http.RequestAborted);

    private static async Task HealthAsync(HttpContext http, EtcdLayer layer)
    {
        IQueryCollection query = http.Request.Query;
        string reason =
            query["serializable"] != "true" && !await HasMajorityAsync(http, layer) ? "RAFT NO LEADER"
            : layer.Space.State.Alarm != 0 && !query["exclude"].Contains("NOSPACE") ? "ALARM NOSPACE"
            : "";
        string json = reason.Length == 0 ? """{"health":"true"}""" : $$"""{"health":"false","reason":"{{reason}}"}""";
        await WriteAsync(http, reason.Length == 0, JsonGateway.ContentType, json);
    }

    private static async Task ProbeAsync(HttpContext http, Check[] checks)
    {
        (bool isWell, string lines) = (true, "");
        foreach (
            (string name, Func<HttpContext, Task<bool>> passes) in checks.Where(check =>
                !http.Request.Query["exclude"].Contains(check.Name)
            )
        )
        {
            bool hasPassed = await passes(http);
            (isWell, lines) = (isWell && hasPassed, lines + (hasPassed ? $"[+]{name} ok\n" : $"[-]{name} failed\n"));
        }

        string text =
            !isWell ? lines
            : http.Request.Query.ContainsKey("verbose") ? $"{lines}ok\n"
            : "ok\n";
        await WriteAsync(http, isWell, "text/plain; charset=utf-8", text);
    }

    private static Task WriteAsync(HttpContext http, bool isWell, string type, string text)
    {
        http.Response.StatusCode = isWell ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        (http.Response.ContentType, http.Response.ContentLength) = (type, text.Length);
        return http.Response.WriteAsync(text, http.RequestAborted);
    }

    private sealed record Check(string Name, Func<HttpContext, Task<bool>> Passes);
}
