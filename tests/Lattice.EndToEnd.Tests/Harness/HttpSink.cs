using System.Collections.Concurrent;
using System.Net;

namespace Lattice.EndToEnd.Tests.Security;

/// <summary>An HTTP server that keeps the body of every request. It stands for a collector, a language model and a webhook.</summary>
internal sealed class RequestRecorder : IDisposable
{
    private readonly HttpListener _listener = new();
    private readonly ConcurrentQueue<(string Path, byte[] Body)> _requests = new();
    private readonly Task _serving;

    public RequestRecorder()
    {
        _listener.Prefixes.Add(Address + "/");
        _listener.Start();
        _serving = Task.Run(ServeAsync);
    }

    public string Address { get; } = $"http://127.0.0.1:{Ports.Free()}";

    public IReadOnlyCollection<(string Path, byte[] Body)> Requests => _requests;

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
                _requests.Enqueue((context.Request.Url!.AbsolutePath, body.ToArray()));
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
