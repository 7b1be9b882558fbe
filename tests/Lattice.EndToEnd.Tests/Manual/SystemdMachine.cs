using System.Diagnostics;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>
/// A minimal Debian that has booted systemd, and on which <c>deploy/install.sh</c> has run. One node may have its own network.
/// Its link to the others can be cut, which both ends notice only by missing replies.
/// </summary>
internal sealed class SystemdMachine : TestMachine
{
    private const string OtherNetwork = "/run/apart";

    private const string SeparateNetworks = $"""
        touch {OtherNetwork}
        unshare --net={OtherNetwork} true
        ip link add cable address {NearEnd} type veth peer name far address {FarEnd}
        ip link set far netns {OtherNetwork}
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
        ip route add "$NETWORK$APART/32" dev cable src "$NETWORK"1
        """;

    private const string NearEnd = "02:00:00:00:00:01";
    private const string FarEnd = "02:00:00:00:00:02";
    private const string Unused = "02:00:00:00:00:03";

    private readonly int _apart;
    private bool _hasHosts;

    /// <summary>Boots the machine.</summary>
    /// <param name="apart">The node with its own network; 0: none.</param>
    public SystemdMachine(int apart = 0)
        : base("--mount", Path.Combine(Sources, "boot.sh"))
    {
        _apart = apart;
        CopyIn(Path.Combine(Repository.Root, "deploy"), "/var/operator");
        Shell("timeout 120 systemctl start multi-user.target; deploy/install.sh --binary /usr/local/bin/lattice");
        if (apart != 0)
        {
            ChangeNetworks(SeparateNetworks);
            Join();
            Override($"lattice@{apart}.service", $"[Service]\nNetworkNamespacePath={OtherNetwork}");
        }
    }

    public Service ServiceOf(int node) => new(this, $"lattice@{node}.service");

    /// <summary>Adds settings to a unit, as <c>systemctl edit</c> does.</summary>
    public void Override(string unit, string settings)
    {
        string folder = Directory.CreateDirectory(PathOf($"/etc/systemd/system/{unit}.d")).FullName;
        File.AppendAllLines(Path.Combine(folder, "override.conf"), [settings]);
        Shell("systemctl daemon-reload");
    }

    /// <summary>The network namespace of a node, as a path outside.</summary>
    public string NetworkOf(int node) => node == _apart ? $"/proc/{Init}/root{OtherNetwork}" : $"/proc/{Init}/ns/net";

    /// <summary>Cuts the link between the node with its own network and the others: packets go to an unused MAC address.</summary>
    public void Cut() => SetNeighbours(Unused, Unused);

    /// <summary>Restores the link.</summary>
    public void Join() => SetNeighbours(NearEnd, FarEnd);

    /// <summary>
    /// Gives nodes 1 to 3 their own hosts, <c>node1</c> to <c>node3</c>, each with the address 10.0.1.1N and its own
    /// <c>/etc/lattice</c>.
    /// </summary>
    public void SeparateHosts()
    {
        Shell("mkdir /var/hosts; for n in 1 2 3; do cp -a /etc/lattice /var/hosts/node$n; echo 10.0.1.1$n node$n >>/etc/hosts; done");
        Override(
            "lattice@.service",
            """
            [Unit]
            AssertPathExists=
            AssertPathExists=/var/hosts/node%i/node%i.toml
            [Service]
            BindReadOnlyPaths=/var/hosts/node%i:/etc/lattice
            """
        );
        _hasHosts = true;
    }

    /// <summary>Starts a process with the network and the configuration of a node.</summary>
    public ProcessStartInfo EnterAt(int node, params string[] command)
    {
        string[] host = _hasHosts ? ["on", $"node{node}"] : [];
        string[] network = node == _apart ? ["nsenter", $"--net={OtherNetwork}"] : [];
        return Enter([.. host, .. network, .. command]);
    }

    private void SetNeighbours(string near, string far) =>
        ChangeNetworks(
            $"""
            ip neigh replace "$NETWORK$APART" lladdr {far} dev cable nud permanent
            for n in 1 2 3 4; do
                [ $n = "$APART" ] || there ip neigh replace "$NETWORK$n" lladdr {near} dev cable nud permanent
            done
            """
        );

    private void ChangeNetworks(string commands) =>
        Shell($$"""APART={{_apart}}; there() { nsenter --net={{OtherNetwork}} "$@"; }; {{commands}}""");
}
