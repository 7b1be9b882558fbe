using Microsoft.AspNetCore.Http;

namespace Lattice.Silo.Security;

/// <summary>Answers an HTTP request with a status and a sentence.</summary>
internal static class PlainAnswer
{
    public static Task SendAsync(HttpContext context, int status, string message)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain; charset=utf-8";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        return context.Response.WriteAsync(message, context.RequestAborted);
    }
}
