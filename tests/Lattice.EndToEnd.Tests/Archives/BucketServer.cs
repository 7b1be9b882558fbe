using System.Diagnostics;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Archives;

/// <summary>SeaweedFS or Azurite on the loopback address, with one bucket. <c>.ci/run</c> installs them.</summary>
internal sealed class BucketServer : IDisposable
{
    private static readonly string Programs = Path.Combine(Repository.Root, "artifacts/buckets");

    private readonly TestFolder _folder = new();
    private readonly ProcessStartInfo _start;
    private readonly Func<bool> _createBucket;
    private readonly Action<string> _empty;
    private LongProcess? _process;

    public BucketServer(string scheme)
    {
        int port = Ports.Free();
        string endpoint = $"http://127.0.0.1:{port}";
        string secret = Convert.ToBase64String(Guid.NewGuid().ToByteArray());
        if (scheme == "s3")
        {
            Target = "s3://archives/a team/lattice";
            Variables = new()
            {
                ["AWS_ENDPOINT_URL"] = endpoint,
                ["AWS_REGION"] = "us-east-1",
                ["AWS_ACCESS_KEY_ID"] = "test",
                ["AWS_SECRET_ACCESS_KEY"] = secret,
                ["AWS_EC2_METADATA_DISABLED"] = "true",
            };
            string[] ports =
            [
                "master.port",
                "master.port.grpc",
                "volume.port",
                "volume.port.grpc",
                "filer.port",
                "filer.port.grpc",
                "s3.port.grpc",
            ];
            _start = new ProcessStartInfo(
                Path.Combine(Programs, "bin/weed"),
                [
                    "server",
                    "-s3",
                    $"-s3.port={port}",
                    "-s3.port.iceberg=0",
                    "-ip=127.0.0.1",
                    "-ip.bind=127.0.0.1",
                    "-master.telemetry=false",
                    "-master.volumeSizeLimitMB=64",
                    "-volume.preStopSeconds=0",
                    $"-dir={_folder.Path}",
                    .. ports.Select(name => $"-{name}={Ports.Free()}"),
                ]
            )
            {
                Environment = { ["AWS_ACCESS_KEY_ID"] = "test", ["AWS_SECRET_ACCESS_KEY"] = secret },
            };
            _createBucket = () => PutNothing("archives");
            _empty = name => Assert.True(PutNothing($"archives/a%20team/lattice/{name}"));

            bool PutNothing(string path) =>
                ProcessResult
                    .OfTool("curl", "-sf", "-X", "PUT", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", $"test:{secret}", $"{endpoint}/{path}")
                    .ExitCode == 0;
        }
        else
        {
            string connection = $"DefaultEndpointsProtocol=http;AccountName=team;AccountKey={secret};BlobEndpoint={endpoint}/team";
            Target = "azblob://team/archives/a team/lattice";
            Variables = new() { ["AZURE_STORAGE_CONNECTION_STRING"] = connection };
            _start = new ProcessStartInfo(
                Path.Combine(Programs, "bin/node"),
                [
                    Path.Combine(Programs, "node_modules/.bin/azurite-blob"),
                    "--blobHost=127.0.0.1",
                    $"--blobPort={port}",
                    $"--location={_folder.Path}",
                    "--disableTelemetry",
                    "--silent",
                ]
            )
            {
                Environment = { ["AZURITE_ACCOUNTS"] = $"team:{secret}" },
            };
            var container = new Azure.Storage.Blobs.BlobContainerClient(
                connection,
                "archives",
                new(Azure.Storage.Blobs.BlobClientOptions.ServiceVersion.V2024_08_04)
            );
            _empty = name => container.GetBlobClient($"a team/lattice/{name}").Upload(BinaryData.Empty, overwrite: true);
            _createBucket = () =>
            {
                try
                {
                    container.CreateIfNotExists();
                    return true;
                }
                catch (AggregateException)
                {
                    return false;
                }
            };
        }

        _start.WorkingDirectory = _folder.Path;
        Start();
        Eventually.Holds(
            _createBucket,
            isCreated => isCreated,
            ArchiveCommands.Deadline,
            () => _process!.Output,
            TimeSpan.FromMilliseconds(200)
        );
    }

    public string Target { get; }

    /// <summary>The endpoint and the credentials, so that no SDK looks for others.</summary>
    public Dictionary<string, string> Variables { get; }

    /// <summary>Replaces an object of the archive by one of 0 bytes.</summary>
    public void Empty(string name) => _empty(name);

    public void Start() => _process = new LongProcess(_start);

    /// <summary>From now on, it accepts connections and answers nothing.</summary>
    public void Pause() => Signal("-STOP");

    public void Stop()
    {
        Signal("-CONT");
        _process?.Dispose();
        _process = null;
    }

    public void Dispose()
    {
        Stop();
        _folder.Dispose();
    }

    private void Signal(string signal)
    {
        if (_process is not null)
        {
            ProcessResult.OfTool("kill", signal, $"{_process.Id}");
        }
    }
}
