namespace Lattice.Grains.Access;

/// <summary>
/// Role that a client needs to call a method of a grain. On an interface it applies to all methods, including inherited ones. The
/// role of a method takes precedence over that of its interface. If several interfaces of a grain have a role, the highest one
/// applies. Without this attribute, grains of an application require <see cref="LatticeRole.Write"/>, because they may write on
/// behalf of the client. Grains of Lattice and Orleans require <see cref="LatticeRole.Admin"/>. Calls between grains need no
/// role.
/// </summary>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Interface)]
public sealed class RequiresRoleAttribute(LatticeRole role) : Attribute
{
    /// <summary>The required role.</summary>
    public LatticeRole Role { get; } = role;
}
