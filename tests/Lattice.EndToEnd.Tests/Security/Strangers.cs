using Lattice.EndToEnd.Tests.Manual;

namespace Lattice.EndToEnd.Tests.Security;

/// <summary>A second machine and a second user, which have no credentials and try every port of a machine.</summary>
internal sealed class Strangers
{
    /// <summary>Runs the rest of a command line as the second user.</summary>
    public const string AsOtherUser = "setpriv --reuid 65534 --regid 65534 --clear-groups";

    private const string NearEnd = "10.0.9.1";
    private const string AtOtherMachine = "nsenter --net=/var/operator/elsewhere";

    private readonly TestMachine _machine;

    public Strangers(TestMachine machine)
    {
        _machine = machine;
        machine.CopyIn(Path.Combine(Repository.Root, "tests/Lattice.EndToEnd.Tests/Security/stranger.sh"), "/usr/local/bin");
        machine.Shell(
            $"""
            chmod 1777 /tmp
            touch elsewhere
            unshare --net=elsewhere true
            ip link add near type veth peer name far netns /var/operator/elsewhere
            ip address add {NearEnd}/24 dev near
            ip link set near up
            {AtOtherMachine} bash -ec 'ip address add 10.0.9.2/24 dev far; ip link set far up; ip route add default via {NearEnd}'
            """
        );
    }

    /// <summary>Returns what the second user gets at all ports.</summary>
    public string TryAsOtherUser() =>
        Try(AsOtherUser, Listeners().Select(listener => $"{(IsAny(listener.Host) ? "127.0.0.1" : listener.Host)}:{listener.Port}"));

    /// <summary>Returns what root on the second machine gets at all ports.</summary>
    public string TryFromOtherMachine() =>
        Try(AtOtherMachine, Listeners().Select(listener => $"{(IsOwnAddress(listener.Host) ? listener.Host : NearEnd)}:{listener.Port}"));

    private static bool IsAny(string host) => host is "0.0.0.0" or "*";

    private static bool IsOwnAddress(string host) => host.StartsWith("10.", StringComparison.Ordinal);

    private string Try(string stranger, IEnumerable<string> addresses) =>
        _machine.Shell($"cd /; {stranger} stranger.sh {string.Join(' ', addresses.Distinct())}");

    // Each listener for IPv6 has a twin for IPv4.
    private IEnumerable<(string Host, string Port)> Listeners() =>
        _machine
            .Shell("ss --listening --tcp --numeric --no-header")
            .Split('\n')
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[3])
            .Where(address => !address.StartsWith('['))
            .Select(address => (address.Split(':')[0], address.Split(':')[1]));
}
