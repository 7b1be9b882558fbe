using System.Collections.Concurrent;
using System.Diagnostics;

namespace Lattice.Etcd.Tests.Harness;

/// <summary>A running program of a Debian package, or one with a path.</summary>
internal sealed class Tool : IDisposable
{
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Process _process;

    public Tool(string program, IEnumerable<string> arguments)
    {
        Require(Path.Combine("/usr/bin", program));
        _process = Process.Start(
            new ProcessStartInfo(Path.Combine("/usr/bin", program), arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Output => string.Join('\n', _lines.Where(line => line.Length > 0));

    public static void Require(string path) => Assert.True(Path.Exists(path), $"{path} is not installed. .ci/run installs it.");

    public static Tool Etcdctl(string url, string command) =>
        new(
            "etcdctl",
            [$"--endpoints={url}", "--dial-timeout=2m", "--command-timeout=2m", "--keepalive-timeout=2m", .. command.Split(' ')]
        );

    public static async Task<string> EtcdctlAsync(string url, string command, bool succeeds = true, string input = "")
    {
        using Tool tool = Etcdctl(url, command);
        return await tool.CompleteAsync(succeeds, input);
    }

    public async Task<string> CompleteAsync(bool succeeds = true, string input = "")
    {
        await _process.StandardInput.WriteAsync(input);
        _process.StandardInput.Close();
        await _process.WaitForExitAsync().WaitAsync(Deadline);
        Assert.True(succeeds == (_process.ExitCode == 0), $"{string.Join(' ', _process.StartInfo.ArgumentList)}\n{Output}");
        return Output;
    }

    public Task PrintsAsync(string text) =>
        Eventually.HoldsAsync(() => Task.FromResult(Output), output => output.Contains(text, StringComparison.Ordinal), Deadline, text);

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
