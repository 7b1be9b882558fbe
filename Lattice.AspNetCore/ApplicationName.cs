using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lattice.AspNetCore;

/// <summary>Tells the applications of one cluster apart. All instances and versions of an application have the same name.</summary>
internal static class ApplicationName
{
    public static string Of(IServiceProvider services) =>
        services.GetService<IHostEnvironment>()?.ApplicationName is { Length: > 0 } name
            ? name
            : Assembly.GetEntryAssembly()?.GetName().Name ?? "application";
}
