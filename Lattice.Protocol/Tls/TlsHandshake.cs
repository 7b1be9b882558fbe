using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using Lattice.Protocol.Streams;

namespace Lattice.Protocol.Tls;

/// <summary>Encrypts a connection with TLS, transparently to the protocol above it.</summary>
/// <param name="files">The own certificate and the trusted authorities.</param>
internal sealed class TlsHandshake(TlsFiles files)
{
    /// <summary>Content type of a TLS handshake record, the first byte of every TLS connection.</summary>
    private const byte FirstOfTls = 0x16;
    private const int WriterBytes = 4 << 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    // A TLS record has up to 16 KiB.
    private static readonly StreamPipeReaderOptions ReaderOptions = new(bufferSize: 32 << 10, minimumReadSize: 4 << 10, leaveOpen: true);

    /// <summary>Returns whether a client begins with a TLS handshake. Consumes nothing.</summary>
    public static async ValueTask<bool> BeginsAsync(PipeReader input)
    {
        ReadResult read = await input.ReadAsync().ConfigureAwait(false);
        bool begins = read.Buffer.FirstSpan is [FirstOfTls, ..];
        input.AdvanceTo(read.Buffer.Start);
        return begins;
    }

    /// <summary>Runs the server side of a connection.</summary>
    /// <param name="transport">The connection.</param>
    /// <param name="next">Handles the encrypted connection after a successful handshake.</param>
    /// <param name="peer">Peers that are accepted.</param>
    /// <param name="refuse">Called with the reason if the peer is rejected.</param>
    /// <param name="protocols">Application protocols to negotiate; null: none.</param>
    /// <param name="identified">Called with the common name of the peer's certificate, if it has one.</param>
    public async Task AcceptAsync(
        IDuplexPipe transport,
        Func<IDuplexPipe, Task> next,
        TlsPeer peer,
        Action<string> refuse,
        List<SslApplicationProtocol>? protocols = null,
        Action<string>? identified = null
    )
    {
        var inner = new TransportStream(transport);
        string? problem = null;
        TlsMaterial material = files.Current;
        var stream = new NotingStream(inner);
        await using (stream.ConfigureAwait(false))
        {
            var options = new SslServerAuthenticationOptions
            {
                ServerCertificateContext = material.Own,
                ApplicationProtocols = protocols,
                ClientCertificateRequired = peer != TlsPeer.Any,
                CertificateChainPolicy = material.Policy(),
                EnabledSslProtocols = SslProtocols.None,
                RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                    peer == TlsPeer.Any
                    || (peer == TlsPeer.OptionalClient && certificate is null)
                    || (problem = material.GetRejection(certificate, chain, errors, peer == TlsPeer.Node)) is null,
            };
            try
            {
                await WithTimeoutAsync(cancellation => stream.AuthenticateAsServerAsync(options, cancellation)).ConfigureAwait(false);
            }
            catch (Exception e) when (IsHandshakeFailure(e))
            {
                // A peer that connects without sending a byte is a port check, not a rejected peer.
                if (inner.FirstByte is { } first)
                {
                    refuse(
                        problem
                            ?? (
                                first == FirstOfTls
                                    ? HandshakeFailure(e, material, asNode: true)
                                    : "it does not speak TLS, which this port requires"
                            )
                    );
                }

                return;
            }

            if (peer != TlsPeer.Any && PeerCertificate.CommonNameOf(stream.RemoteCertificate) is { } name)
            {
                identified?.Invoke(name);
            }

            try
            {
                await RunAsync(transport, next, stream).ConfigureAwait(false);
            }
            finally
            {
                // With TLS 1.3 the client rejects the server's certificate only after the handshake.
                if (!stream.HasReceived && material.OwnProblem() is { } own)
                {
                    refuse($"it closed the connection after the TLS handshake: {own}");
                }
            }
        }
    }

    /// <summary>Runs the client side of a connection.</summary>
    /// <param name="transport">The connection.</param>
    /// <param name="next">Handles the encrypted connection.</param>
    /// <param name="isClient">False for a node, which gets no data on some connections: their silent end is no failure.</param>
    /// <param name="failed">Called with the reason if the connection fails.</param>
    /// <exception cref="AuthenticationException">
    /// The server is not a node of this cluster, or rejected the connection.
    /// </exception>
    public async Task ConnectAsync(IDuplexPipe transport, Func<IDuplexPipe, Task> next, bool isClient, Action<string> failed)
    {
        var inner = new TransportStream(transport);
        string? problem = null;
        TlsMaterial material = files.Current;
        var stream = new NotingStream(inner);
        await using (stream.ConfigureAwait(false))
        {
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = "",
                ClientCertificateContext = material.Own,
                CertificateChainPolicy = material.Policy(),
                EnabledSslProtocols = SslProtocols.None,
                RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                    (problem = material.GetRejection(certificate, chain, errors, mustBeNode: true)) is null,
            };
            try
            {
                await WithTimeoutAsync(cancellation => stream.AuthenticateAsClientAsync(options, cancellation)).ConfigureAwait(false);
            }
            catch (Exception e) when (IsHandshakeFailure(e))
            {
                string why = problem
                    ?? (inner.FirstByte is null or FirstOfTls ? HandshakeFailure(e, material, asNode: !isClient) : "it does not speak TLS");
                failed(why);
                throw new AuthenticationException($"The connection cannot be used: {why}.", e);
            }

            try
            {
                await RunAsync(transport, next, stream).ConfigureAwait(false);
            }
            finally
            {
                // With TLS 1.3 the client learns only after the handshake that the server rejected its certificate.
                string? own = stream.HasReceived ? null : material.OwnProblem(asNode: !isClient);
                if (own is not null || (isClient && !stream.HasReceived))
                {
                    string why = own is null ? "" : $": {own}";
                    failed($"it closed the connection after the TLS handshake, probably because it does not accept this certificate{why}");
                }
            }
        }
    }

    private static bool IsHandshakeFailure(Exception e) =>
        e
            is AuthenticationException
                or IOException
                or OperationCanceledException
                or InvalidOperationException
                or System.ComponentModel.Win32Exception;

    private static async Task WithTimeoutAsync(Func<CancellationToken, Task> handshake)
    {
        using var deadline = new CancellationTokenSource(Timeout);
        await handshake(deadline.Token).ConfigureAwait(false);
    }

    private static async Task RunAsync(IDuplexPipe transport, Func<IDuplexPipe, Task> next, SslStream stream)
    {
        try
        {
            await next(new DuplexPipe(PipeReader.Create(stream, ReaderOptions), FlushedWriter.To(stream, WriterBytes)))
                .ConfigureAwait(false);
        }
        finally
        {
            // The user of the connection completed only the encrypted pipes. The transport below needs its own completion.
            await transport.Input.CompleteAsync().ConfigureAwait(false);
            await transport.Output.CompleteAsync().ConfigureAwait(false);
        }
    }

    /// <summary>A TLS alert says little about the reason for a rejection, so the own certificate is checked as well.</summary>
    private static string HandshakeFailure(Exception failure, TlsMaterial material, bool asNode) =>
        $"the TLS handshake failed ({Innermost(failure)}){(material.OwnProblem(asNode) is { } own ? $": {own}" : "")}";

    private static string Innermost(Exception failure)
    {
        while (failure.InnerException is { } inner)
        {
            failure = inner;
        }

        return failure is OperationCanceledException ? "it timed out" : failure.Message.TrimEnd('.');
    }

    /// <summary>Records whether any data was received.</summary>
    private sealed class NotingStream(Stream inner) : SslStream(inner, leaveInnerStreamOpen: true)
    {
        public bool HasReceived { get; private set; }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int read = await base.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            HasReceived |= read > 0;
            return read;
        }
    }
}

/// <summary>Peers that a server accepts.</summary>
internal enum TlsPeer
{
    /// <summary>Any peer; a certificate is not requested.</summary>
    Any,

    /// <summary>Peers with a certificate signed by the authority.</summary>
    Client,

    /// <summary>The same, and peers without a certificate.</summary>
    OptionalClient,

    /// <summary>Only nodes of the cluster.</summary>
    Node,
}
