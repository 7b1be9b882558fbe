using System.Net;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary>An HTTP server that passes on the path and body of every request, and answers as a collector of OTLP does.</summary>
internal sealed class HttpSink : IDisposable
{
    private readonly HttpListener _listener = new();
    private readonly Action<string, byte[]> _take;
    private readonly Task _serving;

    public HttpSink(Action<string, byte[]> take)
    {
        _take = take;
        _listener.Prefixes.Add(Address + "/");
        _listener.Start();
        _serving = Task.Run(ServeAsync);
    }

    public string Address { get; } = $"http://127.0.0.1:{Ports.Free()}";

    public void Dispose()
    {
        _listener.Stop();
        _serving.Wait();
        _listener.Close();
    }

    private async Task ServeAsync()
    {
        while (_listener.IsListening)
        {
            try
            {
                HttpListenerContext context = await _listener.GetContextAsync();
                using var body = new MemoryStream();
                await context.Request.InputStream.CopyToAsync(body);
                _take(context.Request.Url!.AbsolutePath, body.ToArray());
                context.Response.ContentType = "application/x-protobuf";
                context.Response.Close();
            }
            catch (HttpListenerException)
            {
                // The test has ended, or a stopping node did not wait for the reply.
                continue;
            }
            catch (ObjectDisposedException)
            {
                return;
            }
        }
    }
}
