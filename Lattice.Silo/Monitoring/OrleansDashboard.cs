using Lattice.Silo.Configuration;
using Microsoft.AspNetCore.Builder;
using Orleans.Dashboard;

namespace Lattice.Silo.Monitoring;

/// <summary>Serves the Orleans dashboard beside the status page if <c>[telemetry] orleans_dashboard</c> is set.</summary>
internal static class OrleansDashboard
{
    private const string Path = "/orleans";

    public static void AddTo(ISiloBuilder silo, NodeSettings settings)
    {
        if (settings.OrleansDashboard)
        {
            // Log events can contain details that must not appear on a web page.
            silo.AddDashboard(o => o.HideTrace = true);
        }
    }

    public static void Map(WebApplication app, NodeSettings settings)
    {
        if (settings.OrleansDashboard)
        {
            app.MapOrleansDashboard(Path);
        }
    }
}
