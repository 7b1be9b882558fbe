using System.Data.Common;
using Lattice.Orleans.Moves;

namespace Lattice.Orleans;

/// <summary>A row of an ADO.NET table that does not say which grain it belongs to.</summary>
/// <param name="Name">Name of the state.</param>
/// <param name="Candidates">
/// A grain of each class that fits. A string key that looks like a hexadecimal number has lost its case and its leading zeros.
/// </param>
/// <param name="Payload">The state as it is stored.</param>
public sealed record AmbiguousState(string Name, IReadOnlyList<GrainId> Candidates, BinaryData Payload);

/// <summary>The database that an application leaves. Orleans' providers cannot list their states, so this reads the keys.</summary>
public abstract class FormerStore
{
    private protected FormerStore() { }

    /// <summary>The tables of Orleans' ADO.NET providers.</summary>
    /// <param name="database">An open connection.</param>
    /// <param name="identify">Returns the grain of an ambiguous row. If it is missing or returns null, the row is reported.</param>
    public static FormerStore AdoNet(DbConnection database, Func<AmbiguousState, GrainId?>? identify = null) =>
        new AdoNetStore(database ?? throw new ArgumentNullException(nameof(database)), identify);

    /// <summary>The database of Orleans' Redis providers.</summary>
    /// <param name="keys">All its keys. Each copy or comparison enumerates them once.</param>
    public static FormerStore Redis(IAsyncEnumerable<string> keys) => new RedisStore(keys ?? throw new ArgumentNullException(nameof(keys)));

    internal abstract IAsyncEnumerable<FormerItem> ListAsync(string service, MovedKinds kinds, CancellationToken cancellation);
}
