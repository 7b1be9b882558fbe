using System.Collections.Concurrent;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>
/// Replaces systemd on a <see cref="NamespacedMachine"/>: executes the requests of its <c>systemctl</c> with real processes,
/// according to the product's unit file.
/// </summary>
internal sealed class ServiceManager : IDisposable
{
    private const int NotActive = 3;

    private readonly ConcurrentDictionary<string, Service> _services = new(StringComparer.Ordinal);
    private readonly NamespacedMachine _machine;
    private readonly FileStream _requests;

    public ServiceManager(NamespacedMachine machine)
    {
        _machine = machine;
        string fifo = machine.PathOf("var/manager/requests");
        ProcessResult.OfTool("mkfifo", fifo).AssertSucceeded();

        // Also opened for writing, so that reading never reaches the end.
        _requests = new FileStream(fifo, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, bufferSize: 1);
        new Thread(Serve) { IsBackground = true, Name = "service manager" }.Start();
    }

    public Service this[int node] => Of($"lattice@{node}");

    public void Dispose()
    {
        foreach (Service service in _services.Values)
        {
            service.Dispose();
        }

        File.WriteAllText(_machine.PathOf("var/manager/requests"), "end\n");
    }

    private Service Of(string unit) =>
        _services.GetOrAdd(unit.Replace(".service", "", StringComparison.Ordinal), name => new Service(_machine, name));

    private void Serve()
    {
        using var reader = new StreamReader(_requests);
        while (reader.ReadLine() is { } line && line != "end")
        {
            string[] words = line.Split(' ');
            new Thread(() => Answer(words[0], words[1], string.Join(' ', words[2..]))) { IsBackground = true, Name = line }.Start();
        }
    }

    private void Answer(string reply, string verb, string unit)
    {
        (int exitCode, string text) = verb switch
        {
            "count-active" => (0, $"{_services.Values.Count(s => s.IsActive)}"),
            "start" => Of(unit).Start(),
            "enable" when unit.Split(' ') is ["--now", var started] => Of(started).Start(),
            "stop" => (Of(unit).Stop(), ""),
            "restart" => Restart(Of(unit)),
            "kill" => (Of(unit).Kill(), ""),
            "is-active" => Of(unit).IsActive ? (0, "active") : (NotActive, Of(unit).State),
            "status" => (Of(unit).IsActive ? 0 : NotActive, Of(unit).Describe()),
            "daemon-reload" or "enable" => (0, ""),
            _ => (1, $"Unknown command verb {verb}."),
        };
        File.WriteAllText(_machine.PathOf(reply), $"{text}\n{exitCode}");
    }

    private static (int ExitCode, string Text) Restart(Service service)
    {
        service.Stop();
        return service.Start();
    }
}
