using System.Globalization;

namespace Lattice.Silo.Analysis;

/// <summary>
/// HTTP handler for the endpoints of all model providers. It follows no redirects, so that the key reaches only the configured
/// endpoint. It limits the size of responses. It hides the endpoint's error messages, because they may quote the key.
/// </summary>
internal sealed class ModelHttpHandler(bool useProxy)
    : DelegatingHandler(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = useProxy })
{
    private const int MaxBytes = 1 << 20;

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        HttpResponseMessage response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (!response.IsSuccessStatusCode)
        {
            int status = (int)response.StatusCode;
            response.Dispose();
            throw new ModelUnavailableException(
                string.Create(CultureInfo.InvariantCulture, $"The endpoint answered with HTTP status {status}: {Meaning(status)}.")
            );
        }

        await response.Content.LoadIntoBufferAsync(MaxBytes, cancellationToken).ConfigureAwait(false);
        return response;
    }

    private static string Meaning(int status) =>
        status switch
        {
            401 or 403 => "it rejected the API key",
            404 => "the address or the model does not exist",
            429 => "too many requests, or the account has no credit",
            < 400 => "redirects are not followed",
            < 500 => "it rejected the request",
            _ => "it failed",
        };
}

/// <summary>The language model gave no usable answer. The message is for the report and contains no text from the endpoint.</summary>
internal sealed class ModelUnavailableException(string message, Exception? inner = null) : Exception(message, inner);
