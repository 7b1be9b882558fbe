using Orleans.Concurrency;
using Orleans.Transactions.Abstractions;

namespace Lattice.Orleans.Tests.Classes.Version3;

// Renames Name to FullName, gives the number of Fax to Iban, and widens Points.

[GenerateSerializer]
public sealed class Profile
{
    [Id(0)]
    public string? FullName { get; set; }

    [Id(1)]
    public string? Iban { get; set; }

    [Id(2)]
    public long Points { get; set; }

    [Id(3)]
    public Address Home { get; set; }

    [Id(4)]
    public List<Line> Lines { get; set; } = [];

    [Id(5)]
    public Dictionary<string, Line> Saved { get; set; } = [];

    [Id(6)]
    public bool IsBlocked { get; set; }

    [Id(7)]
    public Line? Favorite { get; set; }

    [Id(8)]
    public object? Extra { get; set; }
}

[GenerateSerializer]
public sealed class Line
{
    [Id(0)]
    public string? Article { get; set; }

    [Id(1)]
    public int Count { get; set; }

    [Id(2)]
    public int Discount { get; set; }

    [Id(3)]
    public bool IsTaxed { get; set; } = true;
}

[GenerateSerializer]
public readonly record struct Address(string? City, string? Zip = null);

[GrainType("profile-3")]
internal sealed class ProfileGrain([PersistentState("profile", VersionedSilos.Storage)] IPersistentState<Profile> profile)
    : StoredProfile<Profile>(profile);

[Reentrant]
[GrainType("wallet-3")]
internal sealed class WalletGrain([TransactionalState("wallet", VersionedSilos.Storage)] ITransactionalState<Profile> profile)
    : TransactionalProfile<Profile>(profile);

[GrainType("journal-3")]
internal sealed class JournalGrain : JournaledProfile<Profile>;

public enum Size
{
    Small,
}

/// <summary>A fix of the first version.</summary>
[GenerateSerializer]
public sealed record Item(int Count = 0)
{
    [Id(0)]
    public bool IsFixed { get; init; }
}

public enum Stage
{
    Open,
    Reserved,
    Held,
    Paid,
}
