using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Lattice.Bench.Scaling;

/// <summary>
/// Delays the packets from and to some ports of the loopback interface. Routing rules send them through a TUN device, from which this
/// process reads them and writes them back later. So it needs no kernel module for traffic control. It lasts until the process ends.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Its threads use the device and the queue until the process ends.")]
internal sealed partial class DelayLine
{
    private const string Device = "delay";
    private const string InsideVariable = "LATTICE_BENCH_OWN_NETWORK";
    private const int MaxPacketBytes = 65_000;
    private const int MaxPackets = 100_000;

    // From linux/if_tun.h: TUNSETIFF, and IFF_TUN | IFF_NO_PI.
    private const nuint SetInterface = 0x400454CA;
    private const short PlainPackets = 0x1001;

    private readonly SafeFileHandle _device = File.OpenHandle("/dev/net/tun", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
    private readonly BlockingCollection<(long Due, byte[] Packet)> _underWay = new(MaxPackets);
    private readonly TimeSpan _oneWay;
    private long _packets;

    public DelayLine(TimeSpan roundTrip)
    {
        if (!HasOwnNetwork)
        {
            throw new InvalidOperationException("A delay changes routing rules, so it needs a network namespace of its own.");
        }

        _oneWay = roundTrip / 2;
        CreateDevice();
        Ip("link set lo up");
        Ip($"link set {Device} up mtu {MaxPacketBytes} txqueuelen 10000");
        Ip($"route add default dev {Device} src 127.0.0.1 table 100");

        // The rule for local addresses comes first by default. The packets that return from the device still need it.
        Ip("rule add pref 100 lookup local");
        Ip("rule del pref 0");
        File.WriteAllText($"/proc/sys/net/ipv4/conf/{Device}/accept_local", "1");
        File.WriteAllText("/proc/sys/net/ipv4/conf/all/route_localnet", "1");
        File.WriteAllText("/proc/sys/net/ipv4/conf/all/rp_filter", "0");
        File.WriteAllText($"/proc/sys/net/ipv4/conf/{Device}/rp_filter", "0");
        new Thread(Receive) { IsBackground = true, Priority = ThreadPriority.Highest }.Start();
        new Thread(Deliver) { IsBackground = true, Priority = ThreadPriority.Highest }.Start();
    }

    public static bool HasOwnNetwork => Environment.GetEnvironmentVariable(InsideVariable) == "1";

    /// <summary>Number of the delayed packets.</summary>
    public long Packets => Interlocked.Read(ref _packets);

    /// <summary>Runs this program again in a new network namespace, and returns its exit code.</summary>
    public static async Task<int> RunInOwnNetworkAsync(CancellationToken cancellation)
    {
        ProcessStartInfo own = OwnProcess.Start(Environment.GetCommandLineArgs()[1..]);
        var start = new ProcessStartInfo("unshare", ["--net", "--map-root-user", own.FileName, .. own.ArgumentList]);
        start.Environment[InsideVariable] = "1";
        using Process process = Process.Start(start)!;
        await process.WaitForExitAsync(cancellation);
        return process.ExitCode;
    }

    /// <summary>Delays both directions of the connections to a port.</summary>
    public static void Add(int port)
    {
        Ip($"rule add pref 10 iif lo dport {port} lookup 100");
        Ip($"rule add pref 10 iif lo sport {port} lookup 100");
    }

    private static void Ip(string arguments)
    {
        using Process ip = Process.Start("ip", arguments);
        ip.WaitForExit();
        if (ip.ExitCode != 0)
        {
            throw new InvalidOperationException($"'ip {arguments}' has failed. A delay needs the package iproute2, and /dev/net/tun.");
        }
    }

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, nuint request, Span<byte> argument);

    [LibraryImport("libc", EntryPoint = "usleep")]
    private static partial int SleepMicroseconds(uint microseconds);

    private void CreateDevice()
    {
        // A struct ifreq: the name in 16 bytes, and then the flags.
        Span<byte> request = stackalloc byte[40];
        Encoding.ASCII.GetBytes(Device, request);
        BitConverter.TryWriteBytes(request[16..], PlainPackets);
        if (Control(_device, SetInterface, request) != 0)
        {
            throw new Win32Exception();
        }
    }

    private void Receive()
    {
        using var device = new FileStream(_device, FileAccess.Read, bufferSize: 0);
        byte[] buffer = new byte[MaxPacketBytes];
        while (true)
        {
            int length = device.Read(buffer);
            _underWay.Add((Stopwatch.GetTimestamp() + (long)(_oneWay.TotalSeconds * Stopwatch.Frequency), buffer[..length]));
        }
    }

    private void Deliver()
    {
        using var device = new FileStream(_device, FileAccess.Write, bufferSize: 0);
        foreach ((long due, byte[] packet) in _underWay.GetConsumingEnumerable())
        {
            while (Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due) is { Ticks: > 0 } left)
            {
                _ = SleepMicroseconds((uint)left.TotalMicroseconds + 1);
            }

            device.Write(packet);
            Interlocked.Increment(ref _packets);
        }
    }
}
