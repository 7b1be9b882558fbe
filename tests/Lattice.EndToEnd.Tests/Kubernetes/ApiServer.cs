using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lattice.EndToEnd.Tests.Etcd;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Kubernetes;

/// <summary>A real <c>kube-apiserver</c> that stores its objects in Lattice.</summary>
internal sealed class ApiServer : IDisposable
{
    private const string Token = "of-the-test";

    private readonly TestFolder _folder = new();

    /// <summary>Starts the server, and does not wait for it.</summary>
    public ApiServer(EtcdNodes nodes)
        : this($"--etcd-servers={string.Join(',', nodes.Addresses.Values.Select(address => $"http://{address}"))}") { }

    /// <summary>Starts the server with these options for etcd, and does not wait for it.</summary>
    public ApiServer(params string[] etcd)
    {
        int port = Ports.Free();
        Address = new Uri($"https://127.0.0.1:{port}/");
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(System.Net.IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        Certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(_folder.File("key.pem"), key.ExportRSAPrivateKeyPem());
        File.WriteAllText(_folder.File("certificate.pem"), Certificate.ExportCertificatePem());
        File.WriteAllText(_folder.File("tokens.csv"), $"{Token},test,1,system:masters\n");
        File.WriteAllText(
            _folder.File("config"),
            $$"""
            clusters: [{ name: test, cluster: { server: "{{Address}}", certificate-authority: certificate.pem } }]
            users: [{ name: test, user: { token: {{Token}} } }]
            contexts: [{ name: test, context: { cluster: test, user: test } }]
            current-context: test
            """
        );
        Process = NodeProcess.OfProgram(
            Path.Combine(Chart.Programs, "kube-apiserver"),
            [
                .. etcd,
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--endpoint-reconciler-type=none",
                $"--secure-port={port}",
                $"--tls-cert-file={_folder.File("certificate.pem")}",
                $"--tls-private-key-file={_folder.File("key.pem")}",
                $"--token-auth-file={_folder.File("tokens.csv")}",
                "--service-account-issuer=https://127.0.0.1",
                $"--service-account-key-file={_folder.File("key.pem")}",
                $"--service-account-signing-key-file={_folder.File("key.pem")}",
                "--service-cluster-ip-range=10.96.0.0/24",
            ]
        );
    }

    public Uri Address { get; }

    public X509Certificate2 Certificate { get; }

    public NodeProcess Process { get; }

    public HttpClient Connect()
    {
        var handler = new HttpClientHandler { UseProxy = false, CheckCertificateRevocationList = true };
        handler.ServerCertificateCustomValidationCallback = (_, presented, _, _) => Certificate.Equals(presented);
        return new HttpClient(handler)
        {
            BaseAddress = Address,
            Timeout = EtcdNodes.Deadline,
            DefaultRequestHeaders = { Authorization = new("Bearer", Token) },
        };
    }

    /// <summary>Starts a <c>kube-controller-manager</c> with the controllers of a comma-separated list.</summary>
    public NodeProcess StartControllers(string names) =>
        NodeProcess.OfProgram(
            Path.Combine(Chart.Programs, "kube-controller-manager"),
            $"--kubeconfig={_folder.File("config")}",
            $"--controllers={names}",
            "--leader-elect=false",
            "--secure-port=0"
        );

    /// <summary>Runs a script in the root of the repository, with <c>kubectl</c> and <c>helm</c> for this server.</summary>
    public ProcessResult Run(string script) =>
        ProcessResult.OfTool(
            "env",
            $"--chdir={Repository.Root}",
            $"PATH={Chart.Programs}:/usr/bin:/bin",
            $"KUBECONFIG={_folder.File("config")}",
            $"KUBECACHEDIR={_folder.File("cache")}",
            "bash",
            "-euo",
            "pipefail",
            "-c",
            script
        );

    public void Dispose()
    {
        Process.Dispose();
        Certificate.Dispose();
        _folder.Dispose();
    }
}
