namespace Lattice.Client.Core.Applications;

/// <summary>The keys of the Orleans providers begin with <c>SERVICE/FOLDER/</c>.</summary>
internal static class Folders
{
    public const string Layout = "layout";

    /// <summary>Stands below <see cref="Layout"/>.</summary>
    public const string Classes = "classes";
    public const string Silos = "silos";
    public const string States = "state";
    public const string StateParts = "state-parts";
    public const string Journals = "journals";

    /// <summary>The journals of Orleans.Journaling, and so those of Durable Jobs.</summary>
    public const string Durable = "durable";
    public const string Transactions = "transactions";
    public const string Reminders = "reminders";
    public const string Streams = "streams";
    public const string Indexes = "indexes";
    public const string UniqueIndexes = "unique-indexes";
    public const string Members = "members";
    public const string Directory = "directory";
    public const string DirectoryCleanup = "directory-cleanup";
    public const string Moved = "moved";
    public const string Probes = "probes";
    public const string Erasures = "{erasures}";

    /// <summary>Stands below <see cref="States"/>: the states in which Orleans keeps the subscribers of streams.</summary>
    public const string Subscriptions = "PubSubRendezvousGrain";

    /// <summary>The folders with the data of grains, in the order of their keys.</summary>
    public static string[] OfGrains { get; } = [Journals, States, Transactions];
}
