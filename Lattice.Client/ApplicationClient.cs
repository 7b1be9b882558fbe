using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Client;

/// <summary>
/// Chooses between an application's <see cref="LatticeClient"/> and its <see cref="ILatticeClient"/>. A test may have replaced the second
/// one, and then nothing may use the first. But the second one may also be a view of the first, whose prefix would hide stored records.
/// </summary>
internal static class ApplicationClient
{
    // Views may refer to each other.
    private const int MaxWrappers = 8;

    /// <summary>Returns the replacement if there is one, or else the <see cref="LatticeClient"/>; null if there is neither.</summary>
    public static ILatticeClient? Find(IServiceProvider services, string? key)
    {
        ILatticeClient? registered = FindInterface(services, key);
        if (registered is null)
        {
            return services.GetKeyedService<LatticeClient>(key);
        }

        LatticeClient[] wrapped = [.. ClientsWithin(registered, MaxWrappers)];
        return wrapped is not [] && FindCreated(services, key) is { } own && wrapped.Contains(own) ? own : registered;
    }

    public static bool IsReplaced(IServiceProvider services) => Find(services, key: null) != FindCreated(services, key: null);

    /// <summary>Returns null also for a view that exists only within a request, such as that of a tenant.</summary>
    private static ILatticeClient? FindInterface(IServiceProvider services, string? key)
    {
        try
        {
            // The scope is never disposed of. It would close a client that a scoped registration returns.
            return services.CreateScope().ServiceProvider.GetKeyedService<ILatticeClient>(key);
        }
        catch (Exception) when (services.GetKeyedService<LatticeClient>(key) is not null)
        {
            return null;
        }
    }

    /// <summary>Returns null if its options are invalid. A test that brings its own client may have none for it.</summary>
    private static LatticeClient? FindCreated(IServiceProvider services, string? key)
    {
        try
        {
            return services.GetKeyedService<LatticeClient>(key);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Follows the fields of a view, which may be a class of the application.</summary>
    private static IEnumerable<LatticeClient> ClientsWithin(ILatticeClient client, int depth)
    {
        if (client is LatticeClient real)
        {
            return [real];
        }

        IEnumerable<ILatticeClient> inner = FieldsOf(client.GetType()).Select(field => field.GetValue(client)).OfType<ILatticeClient>();
        return depth == 0 ? [] : inner.SelectMany(one => ClientsWithin(one, depth - 1));
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null
            ? []
            : type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
                .Concat(FieldsOf(type.BaseType));
}
