using System.Reflection;
using Orleans.Serialization.Internal;

namespace Lattice.Embedded.Hosting;

/// <summary>Finds the server's features among the application's assemblies, as Orleans finds its providers.</summary>
internal static class ServerFeatures
{
    private static readonly Lazy<IServerFeatures> Found = new(Find);

    public static IServerFeatures OfApplication => Found.Value;

    private static IServerFeatures Find()
    {
        ServerFeaturesAttribute? registration = ReferencedAssemblyProvider
            .GetRelevantAssemblies()
            .SelectMany(assembly => assembly.GetCustomAttributes<ServerFeaturesAttribute>())
            .FirstOrDefault();
        return registration is null ? new NoServerFeatures() : (IServerFeatures)Activator.CreateInstance(registration.Implementation)!;
    }
}
