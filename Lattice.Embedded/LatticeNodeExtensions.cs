using Lattice.Silo;
using Lattice.Silo.Configuration;

namespace Orleans.Hosting;

/// <summary>The methods of <see cref="Lattice.Silo.SiloBuilderExtensions"/>, for programs that do not import <c>Lattice.Silo</c>.</summary>
/// <remarks>They are generic so that a call is not ambiguous in a program that imports both namespaces.</remarks>
public static class LatticeNodeExtensions
{
    /// <inheritdoc cref="Lattice.Silo.SiloBuilderExtensions.AddLattice(ISiloBuilder)"/>
    public static ISiloBuilder AddLattice<TSilo>(this TSilo silo)
        where TSilo : ISiloBuilder => Lattice.Silo.SiloBuilderExtensions.AddLattice(silo);

    /// <inheritdoc cref="Lattice.Silo.SiloBuilderExtensions.AddLattice(ISiloBuilder, Action{LatticeOptions})"/>
    public static ISiloBuilder AddLattice<TSilo>(this TSilo silo, Action<LatticeOptions> configure)
        where TSilo : ISiloBuilder => Lattice.Silo.SiloBuilderExtensions.AddLattice(silo, configure);

    /// <inheritdoc cref="Lattice.Silo.SiloBuilderExtensions.AddLattice(ISiloBuilder, NodeSettings)"/>
    public static ISiloBuilder AddLattice<TSilo>(this TSilo silo, NodeSettings settings)
        where TSilo : ISiloBuilder => Lattice.Silo.SiloBuilderExtensions.AddLattice(silo, settings);

    /// <inheritdoc cref="Lattice.Silo.SiloBuilderExtensions.JoinLattice(ISiloBuilder, Action{LatticeOptions})"/>
    public static ISiloBuilder JoinLattice<TSilo>(this TSilo silo, Action<LatticeOptions> configure)
        where TSilo : ISiloBuilder => Lattice.Silo.SiloBuilderExtensions.JoinLattice(silo, configure);
}
