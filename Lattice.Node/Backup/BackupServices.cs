using Lattice.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Backup;

internal static class BackupServices
{
    public static IServiceCollection AddBackup(this IServiceCollection services) =>
        services.AddSingleton<BackgroundWork>().AddSingleton<BackupHistory>().AddSingleton<BackupService>();
}
