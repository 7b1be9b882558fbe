using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Lattice.Etcd.Transport;

/// <summary>
/// Serves HTTP/1.1 and HTTP/2 on one port, also without TLS. Kestrel chooses only by the result of a TLS negotiation, so a connection that
/// begins with the preface of HTTP/2 gets such a result.
/// </summary>
internal sealed class ProtocolDetection : ITlsConnectionFeature, ITlsApplicationProtocolFeature
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public X509Certificate2? ClientCertificate { get; set; }

    public ReadOnlyMemory<byte> ApplicationProtocol => SslApplicationProtocol.Http2.Protocol;

    private static ReadOnlySpan<byte> Preface => "PRI "u8;

    public static async Task OnConnectionAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        using (var deadline = new CancellationTokenSource(Timeout))
        {
            ReadResult read = await connection.Transport.Input.ReadAtLeastAsync(Preface.Length, deadline.Token);
            if (new SequenceReader<byte>(read.Buffer).IsNext(Preface))
            {
                var http2 = new ProtocolDetection();
                connection.Features.Set<ITlsConnectionFeature>(http2);
                connection.Features.Set<ITlsApplicationProtocolFeature>(http2);
            }

            connection.Transport.Input.AdvanceTo(read.Buffer.Start);
        }

        await next(connection);
    }

    public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) => Task.FromResult(ClientCertificate);
}
