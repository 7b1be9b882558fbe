using Orleans.Concurrency;
using Orleans.Transactions.Abstractions;

namespace Lattice.Orleans.Tests.Classes.Version1;

// The first version of an application's classes. VersionedSilos gives a silo the classes of one version.

[GenerateSerializer]
public sealed class Profile
{
    [Id(0)]
    public string? Name { get; set; }

    [Id(1)]
    public string? Fax { get; set; }

    [Id(2)]
    public int Points { get; set; }

    [Id(3)]
    public Address Home { get; set; }

    [Id(4)]
    public List<Line> Lines { get; set; } = [];

    [Id(5)]
    public Dictionary<string, Line> Saved { get; set; } = [];
}

[GenerateSerializer]
public sealed class Line
{
    [Id(0)]
    public string? Article { get; set; }

    [Id(1)]
    public int Count { get; set; }
}

[GenerateSerializer]
public readonly record struct Address(string? City);

[GrainType("profile-1")]
internal sealed class ProfileGrain([PersistentState("profile", VersionedSilos.Storage)] IPersistentState<Profile> profile)
    : StoredProfile<Profile>(profile);

[Reentrant]
[GrainType("wallet-1")]
internal sealed class WalletGrain([TransactionalState("wallet", VersionedSilos.Storage)] ITransactionalState<Profile> profile)
    : TransactionalProfile<Profile>(profile);

[GrainType("journal-1")]
internal sealed class JournalGrain : JournaledProfile<Profile>;
