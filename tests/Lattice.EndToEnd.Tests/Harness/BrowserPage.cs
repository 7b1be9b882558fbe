using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary>A page in a <see cref="Browser"/> that records its requests and errors.</summary>
internal sealed class BrowserPage
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Browser _browser;
    private readonly string _session;
    private readonly ConcurrentQueue<string> _requests = new();
    private readonly ConcurrentQueue<string> _complaints = new();

    public BrowserPage(Browser browser, string session)
    {
        (_browser, _session) = (browser, session);
        browser.EventReceived += Take;
    }

    /// <summary>All requested addresses.</summary>
    public IReadOnlyCollection<string> Requests => _requests;

    /// <summary>Script exceptions, violations of the content security policy and failed downloads.</summary>
    public IReadOnlyCollection<string> Errors => _complaints;

    public async Task PrepareAsync(int width, int height, bool isDark)
    {
        foreach (string domain in (string[])["Page", "Network", "Runtime", "Log"])
        {
            await CallAsync($"{domain}.enable", []);
        }

        await CallAsync(
            "Emulation.setDeviceMetricsOverride",
            new JsonObject
            {
                ["width"] = width,
                ["height"] = height,
                ["deviceScaleFactor"] = 1,
                ["mobile"] = width < 600,
            }
        );
        await CallAsync(
            "Emulation.setEmulatedMedia",
            new JsonObject
            {
                ["features"] = new JsonArray(new JsonObject { ["name"] = "prefers-color-scheme", ["value"] = isDark ? "dark" : "light" }),
            }
        );
    }

    public Task GoToAsync(string address) => CallAsync("Page.navigate", new JsonObject { ["url"] = address });

    /// <summary>Activates the page, because a hidden one sends no requests.</summary>
    public Task ShowAsync() => CallAsync("Page.bringToFront", []);

    /// <summary>Trusts every certificate, and sends a token as the password.</summary>
    public async Task LogInAsync(string token)
    {
        await CallAsync("Security.setIgnoreCertificateErrors", new JsonObject { ["ignore"] = true });
        var headers = new JsonObject { ["Authorization"] = $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"viewer:{token}"))}" };
        await CallAsync("Network.setExtraHTTPHeaders", new JsonObject { ["headers"] = headers });
    }

    /// <summary>Waits until an element has a text.</summary>
    public Task ShowsAsync(string id, string text) =>
        WaitForAsync($"document.getElementById('{id}')?.innerText.includes('{text}')", Patience);

    /// <summary>Uses a link as the keyboard does.</summary>
    public Task FollowAsync(string text) =>
        EvaluateAsync($"(link => (link.focus(), link.click()))([...document.links].find(a => a.innerText === '{text}'))");

    /// <summary>The value of an expression in the page, as text.</summary>
    public async Task<string> EvaluateAsync(string expression)
    {
        JsonNode answer = await CallAsync(
            "Runtime.evaluate",
            new JsonObject
            {
                ["expression"] = $"Promise.resolve({expression}).then(String)",
                ["awaitPromise"] = true,
                ["returnByValue"] = true,
            }
        );
        return answer["exceptionDetails"] is { } thrown
            ? throw new InvalidOperationException($"{expression}: {thrown}")
            : answer["result"]!["value"]!.GetValue<string>();
    }

    public async Task WaitForAsync(string expression, TimeSpan within)
    {
        long began = Stopwatch.GetTimestamp();
        while (await EvaluateAsync($"Boolean({expression})") != "true")
        {
            await Task.Delay(10);
            if (Stopwatch.GetElapsedTime(began) > within)
            {
                string text = await EvaluateAsync("document.body.innerText");
                throw new TimeoutException(
                    $"Not within {within.TotalSeconds:0.0} s: {expression}\n{text}\n{string.Join('\n', _complaints)}"
                );
            }
        }
    }

    /// <summary>Saves a screenshot of the whole page.</summary>
    public async Task SaveAsync(string file)
    {
        JsonNode metrics = await CallAsync("Page.getLayoutMetrics", []);
        JsonNode size = metrics["cssContentSize"]!;
        JsonNode picture = await CallAsync(
            "Page.captureScreenshot",
            new JsonObject
            {
                ["format"] = "png",
                ["captureBeyondViewport"] = true,
                ["clip"] = new JsonObject
                {
                    ["x"] = 0,
                    ["y"] = 0,
                    ["width"] = size["width"]!.DeepClone(),
                    ["height"] = size["height"]!.DeepClone(),
                    ["scale"] = 1,
                },
            }
        );
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        await File.WriteAllBytesAsync(file, Convert.FromBase64String(picture["data"]!.GetValue<string>()));
    }

    private Task<JsonNode> CallAsync(string method, JsonObject parameters) => _browser.CallAsync(method, parameters, _session);

    private void Take(string from, string what, JsonNode told)
    {
        if (from != _session)
        {
            return;
        }

        switch (what)
        {
            case "Network.requestWillBeSent":
                _requests.Enqueue(told["request"]!["url"]!.GetValue<string>());
                break;
            case "Runtime.exceptionThrown":
                _complaints.Enqueue(told["exceptionDetails"]!.ToJsonString());
                break;
            case "Log.entryAdded" when told["entry"]!["level"]!.GetValue<string>() == "error":
                _complaints.Enqueue(told["entry"]!.ToJsonString());
                break;
        }
    }
}
