using System.Diagnostics;
using System.Globalization;
using System.Net;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>
/// An isolated machine for commands that use absolute paths and fixed ports, made of Linux namespaces. <c>/etc</c>, <c>/var</c> and
/// <c>/usr/local/bin</c> are folders of the test, all ports are free, and all processes end with the test.
/// </summary>
internal abstract class TestMachine : IDisposable
{
    protected static readonly string Sources = Path.Combine(Repository.Root, "tests/Lattice.EndToEnd.Tests/Manual");

    private const string SearchPath = "/var/shims:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    // The nodes have loopback addresses, so that clients outside can use them, too. Each test run has its own addresses.
    private readonly string _network = string.Create(
        CultureInfo.InvariantCulture,
        $"127.{Random.Shared.Next(1, 255)}.{Random.Shared.Next(1, 255)}.1"
    );

    private readonly Process _holder;

    /// <summary>Starts the machine.</summary>
    /// <param name="unshare">
    /// Arguments of <c>unshare</c>, to which <see cref="Root"/> is appended. The command prints <see cref="Init"/>, and ends the machine
    /// when its input closes.
    /// </param>
    protected TestMachine(params string[] unshare)
    {
        Assert.True(Environment.IsPrivilegedProcess, "Namespaces of mounts, network and processes need root.");
        Root = Directory.CreateTempSubdirectory("lattice-manual-").FullName;
        Directory.CreateDirectory(PathOf("/usr/local/bin"));
        Directory.CreateDirectory(PathOf("/var/operator"));
        CopyIn(Path.Combine(Sources, "Shims"), "/var/shims");
        CopyIn(LatticeBinary.Path, "/usr/local/bin/lattice");
        _holder = Process.Start(
            new ProcessStartInfo("unshare", [.. unshare, Root])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        Task<string> errors = _holder.StandardError.ReadToEndAsync();
        if (_holder.StandardOutput.ReadLine() is not { } init)
        {
            Dispose();
            throw new InvalidOperationException($"The machine could not be made: {errors.Result}");
        }

        Init = int.Parse(init, CultureInfo.InvariantCulture);
        Shell("ip link set lo up; for n in {1..9}; do ip address add 10.0.1.1$n/32 dev lo; done");
    }

    /// <summary>The machine's <c>/</c> as seen from outside.</summary>
    public string Root { get; }

    /// <summary>Process 1 of the machine, by its id outside.</summary>
    public int Init { get; }

    /// <summary>The address of a node, which is valid inside and outside.</summary>
    public IPAddress AddressOf(int node) => IPAddress.Parse(string.Create(CultureInfo.InvariantCulture, $"{_network}{node}"));

    /// <summary>The path of the machine's file as seen from outside.</summary>
    public string PathOf(string absolute) => Path.Combine(Root, absolute.TrimStart('/'));

    /// <summary>Copies a file or folder to the machine.</summary>
    public void CopyIn(string outside, string inside) =>
        ProcessResult.OfTool("cp", "-r", "--preserve=timestamps", outside, PathOf(inside)).AssertSucceeded();

    /// <summary>Starts a process on the machine.</summary>
    public ProcessStartInfo Enter(params string[] command)
    {
        var start = new ProcessStartInfo(
            "nsenter",
            [$"--target={Init}", "--mount", "--net", "--pid", "--uts", "env", "--chdir=/var/operator", .. command]
        );
        start.Environment["PATH"] = SearchPath;
        start.Environment["NETWORK"] = _network;
        start.Environment.Remove("TMPDIR");
        foreach (string name in start.Environment.Keys.Where(k => k.StartsWith("LATTICE_", StringComparison.Ordinal)).ToList())
        {
            start.Environment.Remove(name);
        }

        return start;
    }

    public ProcessResult Run(params string[] command) => ProcessResult.Of(Enter(command), []);

    /// <summary>Runs commands that must all succeed, and returns their output.</summary>
    public string Shell(string commands)
    {
        ProcessResult result = Run("bash", "-ec", commands);
        Assert.True(result.ExitCode == 0, $"{commands}: {result}");
        return result.Output.Trim();
    }

    public void Dispose()
    {
        // Ends process 1 and thereby all others.
        _holder.StandardInput.Close();
        if (!_holder.WaitForExit(TimeSpan.FromSeconds(30)))
        {
            _holder.Kill(entireProcessTree: true);
            _holder.WaitForExit();
        }

        _holder.Dispose();
        Directory.Delete(Root, recursive: true);
    }
}
