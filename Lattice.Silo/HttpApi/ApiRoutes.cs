using Lattice.Silo.Records;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Lattice.Silo.HttpApi;

/// <summary>
/// The routes of the HTTP API. <c>OpenApiTests</c> generates <c>openapi.json</c> from them, so that applications that embed a node do not
/// get the generator's packages.
/// </summary>
internal static class ApiRoutes
{
    public const string Document = "/v1/openapi.json";

    private const string Record = "/v1/records/{key}";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapGet(Record, RecordRoutes.GetAsync)
            .Describe<Stream>("getRecord", "Reads the value of a record. The ETag is its revision.", RecordRoutes.ValueType)
            .Produces(StatusCodes.Status304NotModified);
        routes.MapMethods(Record, [HttpMethods.Head], RecordRoutes.GetAsync).ExcludeFromDescription();
        routes.MapPut(Record, RecordRoutes.PutAsync).Describe<RecordReport>("putRecord", "Writes the body as the value of a record.");
        routes.MapDelete(Record, RecordRoutes.DeleteAsync).Describe<RecordReport>("deleteRecord", "Deletes a record.");
        routes
            .MapGet("/v1/records", RecordRoutes.ListAsync)
            .Describe<RecordPageReport>("listRecords", "Reads a page of records in key order.");
        routes
            .MapPost("/v1/transactions", TransactionRoute.RunAsync)
            .Describe<TransactionReport>("runTransaction", "Compares records, and applies the operations of one branch atomically.");
        routes
            .MapGet("/v1/watch", WatchRoute.WatchAsync)
            .Describe<ChangeReport>(
                "watch",
                "Sends changes as server-sent events. The schema is that of their data.",
                EventStream.ContentType
            );
        routes.MapPost("/v1/leases", LeaseRoutes.GrantAsync).Describe<LeaseReport>("grantLease", "Creates a lease.");
        routes
            .MapPost("/v1/leases/{lease}/renew", LeaseRoutes.RenewAsync)
            .Describe<LeaseReport>("renewLease", "Restarts the time to live of a lease.");
        routes
            .MapDelete("/v1/leases/{lease}", LeaseRoutes.RevokeAsync)
            .Describe<LeaseReport>("revokeLease", "Ends a lease, and deletes its records.");
        routes.MapGet(Document, SendDocumentAsync).ExcludeFromDescription();
    }

    private static RouteHandlerBuilder Describe<TResponse>(
        this RouteHandlerBuilder route,
        string name,
        string summary,
        string contentType = ApiCall.Json
    ) => route.WithName(name).WithSummary(summary).Produces<TResponse>(StatusCodes.Status200OK, contentType);

    private static async Task SendDocumentAsync(HttpContext http)
    {
        using Stream document = typeof(ApiRoutes).Assembly.GetManifestResourceStream("openapi.json")!;
        (http.Response.ContentType, http.Response.ContentLength) = (ApiCall.Json, document.Length);
        await document.CopyToAsync(http.Response.Body, http.RequestAborted).ConfigureAwait(false);
    }
}
