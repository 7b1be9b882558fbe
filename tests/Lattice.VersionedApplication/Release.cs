using Lattice.Orleans;
using Orleans.EventSourcing;

namespace Lattice.VersionedApplication;

// All that differs between the versions. The second adds a type of event, changes an index, renames the class of a journal's state,
// and gives the positions of a record to other members.
#if FIRST_VERSION
[GenerateSerializer, Alias("numbers")]
public sealed class Notebook : ReceivedNumbers;

public abstract class NumberJournal : JournaledGrain<Notebook, Changed>;

[GenerateSerializer, Alias("contact")]
public sealed record Contact(string Name = "", string? Fax = null, bool IsTrial = false);

internal static class Release
{
    public static readonly GrainIndex<Member, int> Rank = new("rank", member => member.Changes.Count % 3);

    public static Changed EventOf(int number) => new(number);

    public static Contact Extend(Contact contact) => contact with { Name = contact.Name + "1", Fax = "555-0100", IsTrial = true };

    public static ISiloBuilder DeclareChanges(ISiloBuilder silo) => silo;
}
#else
[GenerateSerializer, Alias("numbers")]
public sealed class Logbook : ReceivedNumbers;

public abstract class NumberJournal : JournaledGrain<Logbook, Changed>;

[GenerateSerializer, Alias("reviewed")]
public sealed record Reviewed(int Number) : Changed(Number);

[GenerateSerializer, Alias("contact")]
public sealed record Contact(string FullName = "", string? Iban = null, bool IsAdmin = false);

internal static class Release
{
    public static readonly GrainIndex<Member, int> Rank = new("rank", member => member.Changes.Count % 5);

    public static Changed EventOf(int number) => new Reviewed(number);

    public static Contact Extend(Contact contact) => contact with { FullName = contact.FullName + "2", Iban = "GB33" };

    public static ISiloBuilder DeclareChanges(ISiloBuilder silo) =>
        silo.ConfigureLatticeClass<Contact>(c =>
            c.Renamed("Name", to: "FullName").Replaced("Fax", by: "Iban").Replaced("IsTrial", by: "IsAdmin")
        );
}
#endif
