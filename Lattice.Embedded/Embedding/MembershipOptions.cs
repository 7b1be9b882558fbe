namespace Lattice.Silo.Embedding;

/// <summary>
/// <c>[membership]</c>: Store of the Orleans membership table. Without these settings, the silo keeps the clustering that the
/// application configures, or else the cluster itself stores the table.
/// </summary>
public sealed class MembershipOptions : OptionsSection
{
    internal MembershipOptions() { }

    /// <summary>
    /// <c>provider</c>: "lattice": the cluster itself. "sqlite": a file, for nodes on one host. "postgresql": a database.
    /// </summary>
    public string? Provider { get; set; }

    /// <summary><c>connection</c>: ADO.NET connection string of the membership database.</summary>
    public string? Connection { get; set; }
}
