using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>
/// Forwards connections of the test's clients to a port inside a <see cref="SystemdMachine"/>. It listens on the same loopback
/// address and port outside, because a gateway accepts only clients that use its own address. Its connections start inside the
/// node's network namespace.
/// </summary>
internal sealed partial class MachinePortForwarder : IDisposable
{
    private const int NetworkNamespace = 0x4000_0000;

    private readonly TcpListener _listener;
    private readonly IPEndPoint _target;
    private readonly string _network;

    public MachinePortForwarder(SystemdMachine machine, int node, IPEndPoint target)
    {
        _target = target;
        _network = machine.NetworkOf(node);
        _listener = new TcpListener(target);
        _listener.Start();
        new Thread(Accept) { IsBackground = true, Name = $"gate to {target}" }.Start();
    }

    /// <summary>The address for clients.</summary>
    public string Address => _target.ToString();

    public void Dispose() => _listener.Dispose();

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int Enter(SafeHandle descriptor, int kind);

    /// <summary>The thread enters the machine's network namespace, so that its outgoing connections start there.</summary>
    private void Accept()
    {
        using (SafeHandle entry = File.OpenHandle(_network))
        {
            if (Enter(entry, NetworkNamespace) != 0)
            {
                throw new InvalidOperationException($"The machine's network cannot be entered: error {Marshal.GetLastPInvokeError()}.");
            }
        }

        while (true)
        {
            Socket outside;
            try
            {
                outside = _listener.AcceptSocket();
            }
            catch (SocketException)
            {
                return;
            }

            var inside = new Socket(_target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            outside.NoDelay = true;
            try
            {
                inside.Connect(_target);
                _ = JoinAsync(outside, inside);
            }
            catch (SocketException)
            {
                inside.Dispose();
                outside.Dispose();
            }
        }
    }

    private static async Task JoinAsync(Socket outside, Socket inside)
    {
        using (outside)
        using (inside)
        {
            await Task.WhenAny(CopyAsync(outside, inside), CopyAsync(inside, outside));
        }
    }

    private static async Task CopyAsync(Socket from, Socket to)
    {
        byte[] buffer = new byte[64 << 10];
        try
        {
            for (int read; (read = await from.ReceiveAsync(buffer)) > 0; )
            {
                for (int sent = 0; sent < read; sent += await to.SendAsync(buffer.AsMemory(sent, read - sent))) { }
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // One side has closed the connection, so the other one is closed, too.
        }
    }
}
