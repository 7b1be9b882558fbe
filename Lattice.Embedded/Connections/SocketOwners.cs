using System.Buffers.Binary;
using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Lattice.Embedded.Connections;

/// <summary>Asks Linux which user has a TCP socket of this machine, by <c>sock_diag(7)</c>. Any thread.</summary>
[SupportedOSPlatform("linux")]
internal sealed partial class SocketOwners : IDisposable
{
    private const int Netlink = 16;
    private const int DatagramClosedOnExecution = 2 | 0x80000;
    private const int SocketDiagnostics = 4;

    private const ushort ByFamily = 20;
    private const ushort IsRequest = 1;
    private const byte Ipv4 = 2;
    private const byte Ipv6 = 10;
    private const byte Tcp = 6;
    private const byte Listening = 10;

    // Offsets in struct nlmsghdr, and in the struct inet_diag_req_v2 or inet_diag_msg that follows it.
    private const int TypeAt = 4;
    private const int FlagsAt = 6;
    private const int FamilyAt = 16;
    private const int ProtocolAt = 17;
    private const int OwnPortAt = 24;
    private const int OtherPortAt = 26;
    private const int OwnAddressAt = 28;
    private const int OtherAddressAt = 44;
    private const int CookieAt = 64;
    private const int RequestBytes = 72;
    private const int StateAt = 17;
    private const int UserAt = 80;
    private const int InodeAt = 84;
    private const int ReplyBytes = 1024;

    private readonly Lock _gate = new();
    private readonly Socket _kernel;

    /// <exception cref="Win32Exception">The system does not offer these diagnostics.</exception>
    public SocketOwners()
    {
        int descriptor = OpenSocket(Netlink, DatagramClosedOnExecution, SocketDiagnostics);
        if (descriptor < 0)
        {
            throw new Win32Exception();
        }

        _kernel = new Socket(new SafeSocketHandle(descriptor, ownsHandle: true));
    }

    /// <summary>Returns the user that has connected from <paramref name="client"/>; null if no process has that socket any more.</summary>
    public uint? OfClient(IPEndPoint client, IPEndPoint server) =>
        // Linux answers with a listener if it has no such connection. It may name root for a socket that has been closed.
        Find(client, server) is { State: not Listening, IsOpen: true } found
            ? found.User
            : null;

    /// <summary>Returns the user that listens at an address; null if none does.</summary>
    public uint? OfListener(IPEndPoint address) =>
        Find(address, new IPEndPoint(address.Address, 0)) is { State: Listening } found ? found.User : null;

    public void Dispose() => _kernel.Dispose();

    private static byte[] Request(IPEndPoint own, IPEndPoint other)
    {
        byte[] request = new byte[RequestBytes];
        MemoryMarshal.Write(request, RequestBytes);
        MemoryMarshal.Write(request.AsSpan(TypeAt), ByFamily);
        MemoryMarshal.Write(request.AsSpan(FlagsAt), IsRequest);
        request[FamilyAt] = HostAddress.Unmapped(own.Address).AddressFamily == AddressFamily.InterNetwork ? Ipv4 : Ipv6;
        request[ProtocolAt] = Tcp;
        BinaryPrimitives.WriteUInt16BigEndian(request.AsSpan(OwnPortAt), (ushort)own.Port);
        BinaryPrimitives.WriteUInt16BigEndian(request.AsSpan(OtherPortAt), (ushort)other.Port);
        HostAddress.Unmapped(own.Address).GetAddressBytes().CopyTo(request, OwnAddressAt);
        HostAddress.Unmapped(other.Address).GetAddressBytes().CopyTo(request, OtherAddressAt);

        // INET_DIAG_NOCOOKIE
        request.AsSpan(CookieAt).Fill(byte.MaxValue);
        return request;
    }

    [LibraryImport("libc", EntryPoint = "socket", SetLastError = true)]
    private static partial int OpenSocket(int family, int type, int protocol);

    private (byte State, uint User, bool IsOpen)? Find(IPEndPoint own, IPEndPoint other)
    {
        Span<byte> reply = stackalloc byte[ReplyBytes];
        lock (_gate)
        {
            // The kernel answers within the call that sends, so this does not wait.
            _kernel.Send(Request(own, other));
            _kernel.Receive(reply);
        }

        bool isFound = MemoryMarshal.Read<ushort>(reply[TypeAt..]) == ByFamily;
        return isFound
            ? (reply[StateAt], MemoryMarshal.Read<uint>(reply[UserAt..]), MemoryMarshal.Read<uint>(reply[InodeAt..]) != 0)
            : null;
    }
}
