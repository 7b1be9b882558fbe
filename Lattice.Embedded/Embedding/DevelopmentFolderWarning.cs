using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Embedded.Embedding;

/// <summary>Warns of a node that keeps its data in the user's folder outside of development.</summary>
internal sealed partial class DevelopmentFolderWarning(
    string folder,
    IHostEnvironment environment,
    ILogger<DevelopmentFolderWarning> logger
) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (!environment.IsDevelopment())
        {
            LogFolder(folder, environment.EnvironmentName);
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "AddLattice has no DataDirectory, so the only copy of the data is in {Folder}, which is meant for development. The "
            + "environment is '{Environment}'. Move that folder to a volume that outlasts this process, and set DataDirectory to it"
    )]
    private partial void LogFolder(string folder, string environment);
}
