using System.Diagnostics;
using System.Globalization;
using System.Net;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>
/// An isolated machine for commands that use absolute paths and fixed ports, made of Linux namespaces. <c>/etc</c>, <c>/var</c>,
/// <c>/tmp</c> and <c>/usr/local/bin</c> are folders of the test, all ports are free, and all processes end with the test. One
/// node may have its own network. Its link to the others can be cut, which both ends notice only by missing replies.
/// </summary>
internal sealed class NamespacedMachine : IDisposable
{
    /// <summary>The user in the unit file.</summary>
    public const int ServiceUser = 64_990;

    private const string SearchPath = "/var/shims:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    private const string Preparation = """
        set -e
        mount --make-rprivate /
        mount -t proc proc /proc
        ip link set lo up
        for n in 1 2 3 4 5 6 7 8 9; do ip address add 10.0.1.1$n/32 dev lo; done
        mount --bind "$ROOT/etc" /etc
        mount --bind "$ROOT/usr/local/bin" /usr/local/bin
        mount --bind "$CACHE" "$ROOT/var/cache/lattice"
        mount --rbind "$ROOT/var" /var
        mount --bind "$ROOT/root" /root
        mount --bind "$ROOT/tmp" /tmp
        if [ "$APART" != 0 ]; then
            touch /var/manager/apart
            unshare --net="/var/manager/apart" true
            ip link add cable type veth peer name far
            there() { nsenter --net=/var/manager/apart "$@"; }
            ip link set far netns /var/manager/apart
            there ip link set far name cable
            there ip link set lo up
            # Addresses of loopback are routed between the two like others.
            for place in "" there; do
                $place bash -c 'echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet; echo 1 > /proc/sys/net/ipv4/conf/cable/route_localnet'
                $place ip address del 127.0.0.1/8 dev lo
                $place ip address add 127.0.0.1/32 dev lo
                $place ip link set cable up
            done
            there ip address add "$NETWORK$APART/32" dev lo
            for n in 1 2 3 4; do
                [ $n != "$APART" ] || continue
                ip address add "$NETWORK$n/32" dev lo
                there ip route add "$NETWORK$n/32" dev cable src "$NETWORK$APART"
            done
            ip route add "$NETWORK$APART/32" dev cable src "${NETWORK}1"
            here=$(ip -brief link show cable | awk '{ print $3 }')
            far=$(there ip -brief link show cable | awk '{ print $3 }')
        fi
        echo ready
        # Cutting the link replaces the MAC addresses of the peers by an unused one, so packets get lost.
        while read -r wish; do
            [ "$wish" = join ] && to_far=$far to_here=$here || to_far=02:00:00:00:00:01 to_here=02:00:00:00:00:01
            ip neigh replace "$NETWORK$APART" lladdr "$to_far" dev cable nud permanent
            for n in 1 2 3 4; do
                [ $n = "$APART" ] || there ip neigh replace "$NETWORK$n" lladdr "$to_here" dev cable nud permanent
            done
            echo done
        done
        """;

    private readonly Process _holder;

    // The nodes have loopback addresses, so that clients outside can use them, too. Each test run has its own addresses.
    private readonly string _network = string.Create(
        CultureInfo.InvariantCulture,
        $"127.{Random.Shared.Next(1, 255)}.{Random.Shared.Next(1, 255)}.1"
    );

    private readonly int _apart;
    private bool _hasHosts;

    /// <summary>Creates the machine.</summary>
    /// <param name="apart">The node with its own network; 0: none.</param>
    public NamespacedMachine(int apart = 0)
    {
        Assert.True(Environment.IsPrivilegedProcess, "Namespaces of mounts, network and processes need root.");
        _apart = apart;
        Root = Directory.CreateTempSubdirectory("lattice-manual-").FullName;
        foreach (
            string folder in (string[])
                [
                    "usr/local/bin",
                    "tmp",
                    "root",
                    "var/lib/lattice",
                    "var/log/lattice",
                    "var/log/journal",
                    "var/backups",
                    "var/cache/lattice",
                    "var/tmp",
                    "var/manager",
                    "var/operator",
                    "var/shims",
                ]
        )
        {
            Directory.CreateDirectory(PathOf(folder));
        }

        // The nodes of all tests share one copy of the binary, which is named after its time and size.
        string cache = Path.Combine(Path.GetTempPath(), "lattice-e2e-unpacked");
        Directory.CreateDirectory(cache);
        string shims = Path.Combine(Repository.Root, "tests/Lattice.EndToEnd.Tests/Manual/Shims");
        Prepare("cp", "-a", "/etc", Root);
        Prepare("cp", "-a", $"{shims}/.", PathOf("var/shims"));
        Prepare("cp", "--preserve=timestamps", LatticeBinary.Path, PathOf("usr/local/bin/lattice"));
        Directory.CreateDirectory(PathOf("etc/lattice"));
        File.AppendAllText(
            PathOf("etc/passwd"),
            string.Create(CultureInfo.InvariantCulture, $"lattice:x:{ServiceUser}:{ServiceUser}::/var/lib/lattice:/usr/sbin/nologin\n")
        );
        File.AppendAllText(PathOf("etc/group"), string.Create(CultureInfo.InvariantCulture, $"lattice:x:{ServiceUser}:\n"));
        foreach (string owned in (string[])[cache, PathOf("var/lib/lattice"), PathOf("var/log/lattice")])
        {
            Prepare("chown", string.Create(CultureInfo.InvariantCulture, $"{ServiceUser}:{ServiceUser}"), owned);
        }

        Prepare("chmod", "a+rx", Root);
        var start = new ProcessStartInfo("unshare", ["--mount", "--net", "--pid", "--fork", "--kill-child", "bash", "-c", Preparation])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        (start.Environment["ROOT"], start.Environment["CACHE"]) = (Root, cache);
        (start.Environment["APART"], start.Environment["NETWORK"]) = (apart.ToString(CultureInfo.InvariantCulture), _network);
        _holder = Process.Start(start)!;
        if (_holder.StandardOutput.ReadLine() != "ready")
        {
            throw new InvalidOperationException($"The machine could not be made: {_holder.StandardError.ReadToEnd()}");
        }

        Init = ProcessTree.ChildOf(_holder.Id)!.Value;
        if (apart != 0)
        {
            Join();
        }
    }

    /// <summary>The machine's <c>/</c> as seen from outside.</summary>
    public string Root { get; }

    /// <summary>Process 1 of the machine, by its id outside.</summary>
    public int Init { get; }

    /// <summary>The address of a node, which is valid inside and outside.</summary>
    public IPAddress AddressOf(int node) => IPAddress.Parse(string.Create(CultureInfo.InvariantCulture, $"{_network}{node}"));

    /// <summary>The path of the machine's file as seen from outside.</summary>
    public string PathOf(string absolute) => Path.Combine(Root, absolute.TrimStart('/'));

    /// <summary>The network namespace of a node, as a path outside.</summary>
    public string NetworkOf(int node) => node == _apart ? $"/proc/{Init}/root/var/manager/apart" : $"/proc/{Init}/ns/net";

    /// <summary>Cuts the link between the node with its own network and the others.</summary>
    public void Cut() => Wish("cut");

    /// <summary>Restores the link.</summary>
    public void Join() => Wish("join");

    /// <summary>
    /// Gives nodes 1 to 3 their own hosts, <c>node1</c> to <c>node3</c>, each with the address 10.0.1.1N and its own
    /// <c>/etc/lattice</c>.
    /// </summary>
    public void SeparateHosts()
    {
        foreach (int node in (int[])[1, 2, 3])
        {
            Directory.CreateDirectory(PathOf($"/var/hosts/node{node}"));
            File.AppendAllText(PathOf("/etc/hosts"), string.Create(CultureInfo.InvariantCulture, $"10.0.1.1{node} node{node}\n"));
        }

        _hasHosts = true;
    }

    /// <summary>Starts a process with the network and the configuration of a node.</summary>
    public ProcessStartInfo EnterAt(int node, params string[] command)
    {
        string[] host = _hasHosts ? ["on", string.Create(CultureInfo.InvariantCulture, $"node{node}")] : [];
        return Enter([.. host, .. node == _apart ? (string[])["nsenter", "--net=/var/manager/apart"] : [], .. command]);
    }

    /// <summary>Starts a process on the machine.</summary>
    public ProcessStartInfo Enter(params string[] command)
    {
        var start = new ProcessStartInfo(
            "nsenter",
            [
                "--target",
                Init.ToString(CultureInfo.InvariantCulture),
                "--mount",
                "--net",
                "--pid",
                "env",
                "--chdir=/var/operator",
                .. command,
            ]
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

    public void Dispose()
    {
        // Ends process 1 and thereby all others.
        _holder.StandardInput.Close();
        if (!_holder.WaitForExit(TimeSpan.FromSeconds(5)))
        {
            _holder.Kill(entireProcessTree: true);
            _holder.WaitForExit();
        }

        _holder.Dispose();
        Directory.Delete(Root, recursive: true);
    }

    private void Wish(string wish)
    {
        _holder.StandardInput.WriteLine(wish);
        _holder.StandardInput.Flush();
        if (_holder.StandardOutput.ReadLine() != "done")
        {
            throw new InvalidOperationException($"The cable could not be cut or joined: {_holder.StandardError.ReadToEnd()}");
        }
    }

    private static void Prepare(string tool, params string[] arguments) => ProcessResult.OfTool(tool, arguments).AssertSucceeded();
}
