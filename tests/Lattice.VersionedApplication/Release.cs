using Lattice.Orleans;
using Orleans.EventSourcing;

namespace Lattice.VersionedApplication;

// All that differs between the versions. The second adds a type of event, changes an index and renames the class of a journal's state.
#if FIRST_VERSION
[GenerateSerializer, Alias("numbers")]
public sealed class Notebook : ReceivedNumbers;

public abstract class NumberJournal : JournaledGrain<Notebook, Changed>;

internal static class Release
{
    public static readonly GrainIndex<Member, int> Rank = new("rank", member => member.Changes.Count % 3);

    public static Changed EventOf(int number) => new(number);
}
#else
[GenerateSerializer, Alias("numbers")]
public sealed class Logbook : ReceivedNumbers;

public abstract class NumberJournal : JournaledGrain<Logbook, Changed>;

[GenerateSerializer, Alias("reviewed")]
public sealed record Reviewed(int Number) : Changed(Number);

internal static class Release
{
    public static readonly GrainIndex<Member, int> Rank = new("rank", member => member.Changes.Count % 5);

    public static Changed EventOf(int number) => new Reviewed(number);
}
#endif
