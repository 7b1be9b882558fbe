using System.Globalization;
using Lattice.Cli.Applications;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;

namespace Lattice.Cli.Import;

/// <summary>Writes abandoned records whose keys the cluster has not changed since it left their history, and lists the others.</summary>
/// <param name="client">A client of the cluster.</param>
/// <param name="target">Writes to that cluster.</param>
/// <param name="cluster">Id of that cluster.</param>
/// <param name="file">Name of the file, for the list.</param>
/// <param name="list">Receives a line for each record that is not written. Thread-safe.</param>
internal sealed class AbandonedImport(ILatticeClient client, ApplicationWriter target, ulong cluster, string file, TextWriter list)
{
    private const string Changed = "has changed since";
    private const string Deleted = "may have been deleted since";
    private const string OtherExpiry = "may have got another expiry since";

    private long _conflicts;

    /// <summary>Whether a record is also written if the cluster may have deleted its key.</summary>
    public bool Recreates { get; init; }

    /// <summary>Number of the listed records.</summary>
    public long Conflicts => Interlocked.Read(ref _conflicts);

    public async Task WriteAsync(ImportRecord record, AbandonedWrite origin)
    {
        if (await TryWriteAsync(record, origin) is { } conflict)
        {
            Interlocked.Increment(ref _conflicts);
            await list.WriteLineAsync(
                string.Create(CultureInfo.InvariantCulture, $"{file}:{record.Line}: '{ByteText.Escape(record.Key)}' {conflict}.")
            );
        }
    }

    /// <summary>Returns why the record was not written; null if the cluster has it.</summary>
    private async Task<string?> TryWriteAsync(ImportRecord record, AbandonedWrite origin)
    {
        LatticeRecord? present = await client.GetAsync(record.Key);
        if (present is null)
        {
            return origin.IsNew || Recreates ? await ReplaceAsync(record, Expected.Absent) : Deleted;
        }

        if (IsOlder(present, origin))
        {
            // A change of only the expiry leaves the revision as it is.
            bool hasExpiry = present.ExpiresAt is not null || record.TimeToLive is not null;
            return hasExpiry ? OtherExpiry : await ReplaceAsync(record, Expected.Revision(present.Revision));
        }

        return present.Value.Span.SequenceEqual(record.Value) ? null : Changed;
    }

    /// <summary>A new history continues above all revisions of the abandoned one. Those of another cluster cannot be compared.</summary>
    private bool IsOlder(LatticeRecord present, AbandonedWrite origin) => origin.Cluster == cluster && present.Revision < origin.Revision;

    private async Task<string?> ReplaceAsync(ImportRecord record, Expected expected) =>
        await target.CompareAndSetAsync(record.Key, expected, record.Value, record.TimeToLive) ? null : Changed;
}
