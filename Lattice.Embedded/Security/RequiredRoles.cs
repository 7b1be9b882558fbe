using System.Collections.Concurrent;
using System.Reflection;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Protocol.Peers;
using Orleans.Serialization.Invocation;

namespace Lattice.Embedded.Security;

/// <summary>Determines the role that a client needs for a grain method.</summary>
internal static class RequiredRoles
{
    // Interfaces that every Orleans client calls internally.
    private static readonly string[] OfEveryClient =
    [
        "Orleans.Runtime.IClusterManifestSystemTarget",
        "Orleans.Runtime.ICancellationSourcesExtension",
        "Orleans.Runtime.IGrainCallCancellationExtension",
        "Orleans.Runtime.IAsyncEnumerableGrainExtension",
    ];

    // Bounded by the number of grain methods.
    private static readonly ConcurrentDictionary<(MethodInfo Method, Type? Grain), LatticeRole> Known = [];

    /// <summary>
    /// Returns the role for a call to a grain class. If a call carries another call, which the grain makes for the caller, the
    /// higher role applies.
    /// </summary>
    public static LatticeRole Of(IInvokable call, Type? grain)
    {
        LatticeRole role = Known.GetOrAdd((call.GetMethod(), grain), static key => Find(key.Method, key.Grain));
        for (int i = 0; i < call.GetArgumentCount(); i++)
        {
            if (call.GetArgument(i) is IInvokable carried && Of(carried, grain) is var needed && needed > role)
            {
                role = needed;
            }
        }

        return role;
    }

    /// <summary>Whether a client needs the method to reach the shard grains, so that a token with only grants may call it too.</summary>
    public static bool IsForEveryToken(MethodInfo method) =>
        method.DeclaringType?.FullName == OfEveryClient[0] || method.DeclaringType == typeof(INodeGrain);

    private static LatticeRole Find(MethodInfo method, Type? grain)
    {
        Type type = method.DeclaringType!;
        if (Strictest([method, ImplementationOf(method, grain)]) is { } said)
        {
            return said;
        }

        if (!IsOfApplication(type.Assembly))
        {
            return OfEveryClient.Contains(type.FullName) ? LatticeRole.Read : Strictest([type]) ?? LatticeRole.Admin;
        }

        // An interface's role also covers inherited methods. These can be called through the interface that declares them, too.
        // All interfaces of the grain's class therefore count, not only the one that the caller selected.
        IEnumerable<Type> heirs = grain?.GetInterfaces().Where(type.IsAssignableFrom) ?? [];
        return Strictest([type, .. heirs]) ?? LatticeRole.Write;
    }

    private static LatticeRole? Strictest(IEnumerable<MemberInfo?> members) =>
        members.Max(m => m?.GetCustomAttribute<RequiresRoleAttribute>()?.Role);

    /// <summary>Returns the method of the grain's class that implements the call; null: a grain extension implements it.</summary>
    private static MethodInfo? ImplementationOf(MethodInfo method, Type? grain)
    {
        if (grain is null || method.DeclaringType?.IsAssignableFrom(grain) != true)
        {
            return null;
        }

        InterfaceMapping map = grain.GetInterfaceMap(method.DeclaringType);
        int place = Array.IndexOf(map.InterfaceMethods, method.IsGenericMethod ? method.GetGenericMethodDefinition() : method);
        return place < 0 ? null : map.TargetMethods[place];
    }

    private static bool IsOfApplication(Assembly assembly) =>
        assembly != typeof(INodeGrain).Assembly
        && assembly != typeof(LatticeGrainServices).Assembly
        && assembly != typeof(IReplicaCalls).Assembly
        && assembly.GetName().Name?.StartsWith("Orleans.", StringComparison.Ordinal) != true;
}
