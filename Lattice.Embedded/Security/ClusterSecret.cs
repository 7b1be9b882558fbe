using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Lattice.Node.Settings;
using Microsoft.AspNetCore.Connections;

namespace Lattice.Embedded.Security;

/// <summary>
/// Authenticates nodes to each other by a shared secret, before any Orleans traffic. Each node proves that it knows the secret
/// without sending it. Both contribute random bytes, which prevents replay. The connection is not encrypted: only TLS protects
/// against an attacker who can modify the traffic.
/// </summary>
/// <remarks>
/// The connecting node sends a mark and 32 random bytes A. The accepting node replies with 32 random bytes B and HMAC(secret,
/// "accept" A B address). The connecting node then sends HMAC(secret, "connect" A B address). The address is the one that was
/// connected to, which the accepting node knows as its own. An attacker who gets a node to connect to him therefore cannot relay
/// the challenge to another node.
/// </remarks>
internal sealed class ClusterSecret
{
    private const int NonceBytes = 32;
    private const int ProofBytes = 32;
    private const int FewestBytes = 16;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly byte[] _secret;

    private ClusterSecret(byte[] secret) => _secret = secret;

    private static ReadOnlySpan<byte> Mark => "LATTICE1"u8;

    /// <summary>Reads the secret from a file.</summary>
    /// <exception cref="ClusterSecretException">The file is missing, unreadable or invalid.</exception>
    public static ClusterSecret Read(string path)
    {
        try
        {
            byte[] read = Encoding.UTF8.GetBytes(BoundedInput.ReadText(path).Trim());
            return read.Length >= FewestBytes
                ? new ClusterSecret(read)
                : throw new ClusterSecretException(
                    $"The secret in {path} (security.cluster_secret_file) is shorter than {FewestBytes} bytes, so it could be "
                        + $"guessed. Create one with 'openssl rand -hex 32 > {path}' and copy it to all nodes."
                );
        }
        catch (InputFileException e)
        {
            throw new ClusterSecretException($"The file {path} (security.cluster_secret_file) cannot be used: {e.Message}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            string why = e is FileNotFoundException or DirectoryNotFoundException ? "does not exist" : "cannot be read by this user";
            throw new ClusterSecretException(
                $"The file {path} (security.cluster_secret_file) {why}. Create it on one node with 'openssl rand -hex 32 > "
                    + $"{path}', copy it to the others, and let only the user that runs the node read it.",
                e
            );
        }
    }

    /// <summary>Returns why the next start would not have this secret; null if the file still has it.</summary>
    public string? CheckFile(string path)
    {
        try
        {
            return CryptographicOperations.FixedTimeEquals(Read(path)._secret, _secret)
                ? null
                : $"The secret in {path} has changed. Restore it, or change it on all nodes, stop all of them, and start them together.";
        }
        catch (ClusterSecretException)
        {
            return $"The secret in {path} is missing, unreadable or too short. Copy the file from another node.";
        }
    }

    /// <summary>Authenticates the peer of an incoming connection.</summary>
    /// <param name="context">The connection.</param>
    /// <param name="own">Address at which the other nodes reach this one.</param>
    /// <returns>The reason for a rejection; null: the peer knows the secret. Empty: the peer sent nothing.</returns>
    public async Task<string?> AcceptAsync(ConnectionContext context, IPEndPoint own)
    {
        using var deadline = new CancellationTokenSource(Timeout);
        byte[] greeting = new byte[Mark.Length + NonceBytes];
        int said = await ReadAsync(context.Transport.Input, greeting, deadline.Token).ConfigureAwait(false);
        if (said == 0)
        {
            return "";
        }

        if (said < greeting.Length || !greeting.AsSpan(0, Mark.Length).SequenceEqual(Mark))
        {
            return "it does not start with the handshake of this cluster's nodes";
        }

        byte[] second = RandomNumberGenerator.GetBytes(NonceBytes);
        byte[] asked = CreateChallenge(greeting[Mark.Length..], second, own);
        await context.Transport.Output.WriteAsync(second.Concat(Proof("accept", asked)).ToArray(), deadline.Token).ConfigureAwait(false);
        byte[] proof = new byte[ProofBytes];
        return
            await ReadAsync(context.Transport.Input, proof, deadline.Token).ConfigureAwait(false) == ProofBytes
            && CryptographicOperations.FixedTimeEquals(proof, Proof("connect", asked))
            ? null
            : "it does not know the cluster's secret";
    }

    /// <summary>Authenticates the peer of an outgoing connection.</summary>
    /// <returns>The reason for a rejection; null: the peer knows the secret.</returns>
    public async Task<string?> ConnectAsync(ConnectionContext context)
    {
        using var deadline = new CancellationTokenSource(Timeout);
        byte[] first = RandomNumberGenerator.GetBytes(NonceBytes);
        await context.Transport.Output.WriteAsync(Mark.ToArray().Concat(first).ToArray(), deadline.Token).ConfigureAwait(false);
        byte[] answer = new byte[NonceBytes + ProofBytes];
        if (await ReadAsync(context.Transport.Input, answer, deadline.Token).ConfigureAwait(false) < answer.Length)
        {
            return "it did not prove that it knows the cluster's secret";
        }

        byte[] asked = CreateChallenge(first, answer[..NonceBytes], (IPEndPoint)context.RemoteEndPoint!);
        if (!CryptographicOperations.FixedTimeEquals(answer.AsSpan(NonceBytes), Proof("accept", asked)))
        {
            return "it does not know the cluster's secret";
        }

        await context.Transport.Output.WriteAsync(Proof("connect", asked), deadline.Token).ConfigureAwait(false);
        return null;
    }

    private static byte[] CreateChallenge(byte[] first, byte[] second, IPEndPoint address) =>
        [.. first, .. second, .. address.Address.MapToIPv6().GetAddressBytes(), (byte)(address.Port >> 8), (byte)address.Port];

    private byte[] Proof(string end, byte[] asked) => HMACSHA256.HashData(_secret, (byte[])[.. Encoding.ASCII.GetBytes(end), .. asked]);

    /// <summary>
    /// Reads until the buffer is full, the connection ends or the timeout expires. Consumes no more than the buffer holds.
    /// </summary>
    private static async Task<int> ReadAsync(PipeReader input, byte[] into, CancellationToken deadline)
    {
        try
        {
            while (true)
            {
                ReadResult read = await input.ReadAsync(deadline).ConfigureAwait(false);
                ReadOnlySequence<byte> buffer = read.Buffer;
                if (buffer.Length >= into.Length || read.IsCompleted || read.IsCanceled)
                {
                    ReadOnlySequence<byte> taken = buffer.Slice(0, Math.Min(buffer.Length, into.Length));
                    taken.CopyTo(into);
                    int length = (int)taken.Length;
                    input.AdvanceTo(taken.End);
                    return length;
                }

                input.AdvanceTo(buffer.Start, buffer.End);
            }
        }
        catch (OperationCanceledException)
        {
            // The handshake is incomplete, so it has failed. A connection without any data was only a port probe.
            return input.TryRead(out ReadResult rest) ? AbandonedAfter(input, rest) : 0;
        }
    }

    private static int AbandonedAfter(PipeReader input, ReadResult rest)
    {
        int length = (int)Math.Min(1, rest.Buffer.Length);
        input.AdvanceTo(rest.Buffer.Start);
        return length;
    }
}

/// <summary>The cluster's secret is unusable. The message has the reason and the remedy.</summary>
internal sealed class ClusterSecretException(string message, Exception? inner = null) : Exception(message, inner);
