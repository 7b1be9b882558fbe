using Lattice.Client.Core.Applications;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Protocol.Requests;
using Lattice.Silo.Configuration;
using Lattice.Silo.Status;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Silo.Page;

/// <summary>The answer of <c>/api/applications</c>, documented in <c>docs/internals/page.md</c>.</summary>
/// <remarks><c>Hidden</c> says why errors and obstacles are left out. It is null if they are shown.</remarks>
internal sealed record ApplicationsReport(
    ApplicationReport[] Applications,
    ApplicationProblem[] Problems,
    MirrorReport[] Mirrors,
    bool IsComplete,
    string? Hidden,
    long AgeSeconds
);

/// <summary>Shows the applications whose records the viewer may read. Texts that can contain data need what the data tab needs.</summary>
internal static class ApplicationsRoute
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns null if the applications cannot be read at present.</summary>
    public static async Task<ApplicationsReport?> ReadAsync(HttpContext context, NodeSettings settings)
    {
        ApplicationWatch watch = context.RequestServices.GetRequiredService<ApplicationWatch>();
        await watch.RefreshAsync().WaitAsync(Timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (watch.Latest is not { } view)
        {
            return null;
        }

        ClientIdentity? client = context.Features.Get<ClientIdentity>();
        string? hidden = DataAccess.Refusal(context, settings, hasToken: client is not null);
        return new ApplicationsReport(
            [
                .. view
                    .Applications.Where(report => MayRead(report.Service))
                    .Select(report => hidden is null ? report : report.WithoutData()),
            ],
            [
                .. view
                    .Problems.Where(problem => MayRead(problem.Service))
                    .Select(problem => hidden is null ? problem : problem with { Reason = "" }),
            ],
            [.. view.Mirrors.Where(_ => MayReadPrefix(MirrorHeartbeat.Keys.From.ToArray())).Select(MirrorReport.Of)],
            view.IsComplete,
            hidden,
            (long)watch.AgeOf(view).TotalSeconds
        );

        bool MayRead(string service) => MayReadPrefix(RecordKey.Prefix(service));

        bool MayReadPrefix(byte[] prefix)
        {
            (byte[] from, byte[] to) = KeyRanges.OfPrefix(prefix);
            Demand demand = CallDemands.OfRange("GET /api/applications", LatticeRole.Read, from, to);
            return client is null || context.RequestServices.GetRequiredService<ITokenAuthorizer>().Permits(client, demand);
        }
    }
}
