using System.Globalization;
using System.Text;
using Lattice.Client.Core.Applications;
using Lattice.Grains;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Erasures;

/// <summary>An erasure of a grain or of streams.</summary>
/// <param name="Hash">See <see cref="ErasedData"/>.</param>
/// <param name="AtMs">Its time, which grows with each repetition. 0 while it can still be refused.</param>
internal readonly record struct Erasure(string Hash, ulong AtMs)
{
    /// <summary>Whether a record of that time was erased. None is written for an hour afterwards, so clocks may differ.</summary>
    public bool Covers(ulong writtenMs) => writtenMs < AtMs + (ulong)(ErasureMarks.ClosedTime / 2).TotalMilliseconds;
}

/// <summary>
/// The records <c>SERVICE/{erasures}/closed/HASH</c>, which keep silos from writing, and <c>SERVICE/{erasures}/done/HASH</c>, which say
/// that this history has nothing from before an erasure. Their value is <see cref="Erasure.AtMs"/>.
/// </summary>
internal sealed class ErasureMarks(ILatticeClient client, string service)
{
    /// <summary>Longer than the 30 minutes after which Orleans' agents forget the subscribers of an idle stream.</summary>
    public static readonly TimeSpan ClosedTime = TimeSpan.FromHours(1);

    private static readonly TimeSpan LongestWaitForNode = TimeSpan.FromDays(7);

    private readonly byte[] _closed = [.. RecordKey.Prefix(service), .. Encoding.ASCII.GetBytes($"{Folders.Erasures}/closed/")];
    private readonly byte[] _done = [.. RecordKey.Prefix(service), .. Encoding.ASCII.GetBytes($"{Folders.Erasures}/done/")];

    public Task<Dictionary<string, ulong>> ReadClosedAsync(ReadConsistency consistency, CancellationToken cancellation) =>
        ReadAsync(_closed, consistency, cancellation);

    public Task<Dictionary<string, ulong>> ReadDoneAsync(ReadConsistency consistency, CancellationToken cancellation) =>
        ReadAsync(_done, consistency, cancellation);

    /// <summary>Returns the erasures whose records are deleted.</summary>
    public async Task<Erasure[]> ReadAllAsync(ReadConsistency consistency, CancellationToken cancellation)
    {
        Dictionary<string, ulong> closed = await ReadClosedAsync(consistency, cancellation).ConfigureAwait(false);
        Dictionary<string, ulong> done = await ReadDoneAsync(consistency, cancellation).ConfigureAwait(false);
        return [.. closed.Concat(done).Where(mark => mark.Value > 0).Select(mark => new Erasure(mark.Key, mark.Value))];
    }

    public async Task<bool> ExistsAsync(string hash, CancellationToken cancellation) =>
        await client.GetAsync(Key(_closed, hash), cancellation: cancellation).ConfigureAwait(false) is { Text: not "0" }
        || await client.GetAsync(Key(_done, hash), cancellation: cancellation).ConfigureAwait(false) is not null;

    /// <summary>The mark expires soon, in case the process is killed before it has told the nodes.</summary>
    public Task CloseAsync(string hash, CancellationToken cancellation) =>
        client.CompareAndSetAsync(Key(_closed, hash), Expected.Absent, Encode(0), TimeSpan.FromMinutes(1), cancellation);

    public Task KeepClosedAsync(string hash, CancellationToken cancellation) =>
        client.PutAsync(Key(_closed, hash), Encode(0), ClosedTime, cancellation);

    /// <summary>Takes <see cref="CloseAsync"/> back, unless an erasure has followed.</summary>
    public Task ReopenAsync(string hash) =>
        client.ExecuteAsync(new Command([Condition.HasValue(Key(_closed, hash), Encode(0))], [Operation.Delete(Key(_closed, hash))]));

    /// <summary>The mark stays until a node has looked for late writes. So that node never meets the data of a new customer.</summary>
    public async Task NoteDeletedAsync(Erasure erasure, CancellationToken cancellation)
    {
        (byte[] closed, byte[] value) = (Key(_closed, erasure.Hash), Encode(erasure.AtMs));
        await client.PutAsync(closed, value, LongestWaitForNode, cancellation).ConfigureAwait(false);

        // During a long search, the node may have been faster.
        var end = new Command([Condition.HasValue(Key(_done, erasure.Hash), value)], [Operation.Put(closed, value, ClosedTime)]);
        await client.ExecuteAsync(end, cancellation).ConfigureAwait(false);
    }

    /// <summary>After a restore of an earlier moment, the grain is closed for the rest of its hour.</summary>
    public async Task NoteDoneAsync(Erasure erasure, DateTimeOffset now, CancellationToken cancellation)
    {
        (byte[] closed, byte[] value) = (Key(_closed, erasure.Hash), Encode(erasure.AtMs));
        Operation done = Operation.Put(Key(_done, erasure.Hash), value);
        var end = new Command([Condition.Exists(closed)], [done, Operation.Put(closed, value, ClosedTime)]);
        if ((await client.ExecuteAsync(end, cancellation).ConfigureAwait(false)).Status != CommandStatus.Done)
        {
            TimeSpan age = now - DateTimeOffset.FromUnixTimeMilliseconds((long)erasure.AtMs);
            Operation[] closing = age.Duration() < ClosedTime ? [Operation.Put(closed, value, ClosedTime - age.Duration())] : [];
            await client.ExecuteAsync(new Command([], [done, .. closing]), cancellation).ConfigureAwait(false);
        }
    }

    private static byte[] Key(byte[] prefix, string hash) => [.. prefix, .. Encoding.ASCII.GetBytes(hash)];

    private static byte[] Encode(ulong atMs) => Encoding.ASCII.GetBytes(atMs.ToString(CultureInfo.InvariantCulture));

    private Task<Dictionary<string, ulong>> ReadAsync(byte[] prefix, ReadConsistency consistency, CancellationToken cancellation) =>
        client
            .ScanAsync(prefix, KeyRange.Prefix(prefix).To, keysOnly: false, consistency, cancellation)
            .ToDictionaryAsync(
                found => Encoding.UTF8.GetString(found.Key.Span[prefix.Length..]),
                found => ulong.TryParse(found.Record.Value.Span, CultureInfo.InvariantCulture, out ulong atMs) ? atMs : 0,
                StringComparer.Ordinal,
                cancellation
            )
            .AsTask();
}
