using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.WebSockets;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary>A headless Chromium, controlled through its DevTools protocol.</summary>
internal sealed class Browser : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly string[] Names = ["chromium", "chromium-browser", "google-chrome"];

    private readonly Process _process;
    private readonly DirectoryInfo _profile;
    private readonly ClientWebSocket _socket = new();
    private readonly ConcurrentDictionary<int, TaskCompletionSource<JsonNode>> _calls = new();
    private readonly SemaphoreSlim _sending = new(1);
    private readonly CancellationTokenSource _closing = new();
    private Task _receiving = Task.CompletedTask;
    private int _lastCall;

    private Browser(Process process, DirectoryInfo profile) => (_process, _profile) = (process, profile);

    /// <summary>An event of a page: session, name and parameters.</summary>
    public event Action<string, string, JsonNode>? EventReceived;

    /// <summary>Starts a browser.</summary>
    public static async Task<Browser> StartAsync()
    {
        string? program = Names
            .SelectMany(name => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Select(folder => Path.Combine(folder, name)))
            .FirstOrDefault(File.Exists);
        Assert.True(program is not null, "Chromium is not installed. .ci/run installs it.");
        DirectoryInfo own = Directory.CreateTempSubdirectory("lattice-browser-");
        var start = new ProcessStartInfo(
            program,
            [
                "--headless",
                "--no-sandbox",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--hide-scrollbars",
                "--remote-debugging-port=0",
                $"--user-data-dir={own.FullName}",
                "about:blank",
            ]
        )
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        var browser = new Browser(Process.Start(start)!, own);
        await browser.ConnectAsync();
        return browser;
    }

    /// <summary>Opens an empty page of the given size.</summary>
    public async Task<BrowserPage> OpenAsync(int width, int height, bool isDark)
    {
        JsonNode target = await CallAsync("Target.createTarget", new JsonObject { ["url"] = "about:blank" });
        JsonNode session = await CallAsync(
            "Target.attachToTarget",
            new JsonObject { ["targetId"] = target["targetId"]!.GetValue<string>(), ["flatten"] = true }
        );
        var page = new BrowserPage(this, session["sessionId"]!.GetValue<string>());
        await page.PrepareAsync(width, height, isDark);
        return page;
    }

    public async Task<JsonNode> CallAsync(string method, JsonObject parameters, string? session = null)
    {
        int id = Interlocked.Increment(ref _lastCall);
        var answer = new TaskCompletionSource<JsonNode>(TaskCreationOptions.RunContinuationsAsynchronously);
        _calls[id] = answer;
        var message = new JsonObject
        {
            ["id"] = id,
            ["method"] = method,
            ["params"] = parameters,
        };
        if (session is not null)
        {
            message["sessionId"] = session;
        }

        await _sending.WaitAsync(_closing.Token);
        try
        {
            await _socket.SendAsync(
                JsonSerializer.SerializeToUtf8Bytes(message),
                WebSocketMessageType.Text,
                endOfMessage: true,
                _closing.Token
            );
        }
        finally
        {
            _sending.Release();
        }

        return await answer.Task.WaitAsync(Timeout);
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        await _receiving;
        _socket.Dispose();
        if (!_process.HasExited)
        {
            _process.Kill(entireProcessTree: true);
        }

        await _process.WaitForExitAsync();
        _process.Dispose();
        _sending.Dispose();
        _closing.Dispose();

        // Its child processes may write for a moment longer.
        Eventually.Holds(TryRemoveProfile, removed => removed, Timeout);
    }

    private async Task ConnectAsync()
    {
        _ = _process.StandardError.ReadToEndAsync(_closing.Token);
        _ = _process.StandardOutput.ReadToEndAsync(_closing.Token);
        string file = Path.Combine(_profile.FullName, "DevToolsActivePort");
        string[] lines = Eventually.Holds(() => File.Exists(file) ? File.ReadAllLines(file) : [], l => l.Length >= 2, Timeout);
        await _socket.ConnectAsync(new Uri($"ws://127.0.0.1:{lines[0]}{lines[1]}"), _closing.Token);
        _receiving = Task.Run(ReceiveAsync);
    }

    private bool TryRemoveProfile()
    {
        try
        {
            _profile.Delete(recursive: true);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private async Task ReceiveAsync()
    {
        byte[] buffer = new byte[1 << 16];
        using var message = new MemoryStream();
        try
        {
            while (!_closing.IsCancellationRequested)
            {
                WebSocketReceiveResult part = await _socket.ReceiveAsync(buffer, _closing.Token);
                message.Write(buffer, 0, part.Count);
                if (part.EndOfMessage)
                {
                    Take(JsonNode.Parse(message.ToArray())!);
                    message.SetLength(0);
                }
            }
        }
        catch (Exception e) when (e is OperationCanceledException or WebSocketException)
        {
            foreach (TaskCompletionSource<JsonNode> call in _calls.Values)
            {
                call.TrySetException(new InvalidOperationException("The browser is gone.", e));
            }
        }
    }

    private void Take(JsonNode message)
    {
        if (message["id"]?.GetValue<int>() is not { } id)
        {
            EventReceived?.Invoke(
                message["sessionId"]?.GetValue<string>() ?? "",
                message["method"]!.GetValue<string>(),
                message["params"]!
            );
        }
        else if (_calls.TryRemove(id, out TaskCompletionSource<JsonNode>? call))
        {
            if (message["error"] is { } error)
            {
                call.SetException(new InvalidOperationException($"The browser refused: {error}"));
            }
            else
            {
                call.SetResult(message["result"]!);
            }
        }
    }
}
