using System.Text;
using System.Text.Json;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>Replaces a state, if it has this revision.</summary>
internal sealed record EditRequest(string Name, string Type, string Key, ulong Revision, byte[] State)
{
    public const string StillActive = "The state is stored, but an active grain may answer from its former one until its next write fails.";
}

/// <summary>Looks a value up in an index. Without one, it compares the index with the states.</summary>
internal sealed record IndexRequest(string Storage, string Class, string Name, string? Value, int Limit);

/// <summary>Makes the silos forget what they have in memory of erased grains.</summary>
/// <param name="Subscribers">The grains whose subscriptions end.</param>
/// <param name="Subscriptions">The grains in which Orleans keeps those.</param>
/// <param name="Deactivated">The grains whose activations end.</param>
internal sealed record ReleaseRequest(string[] Subscribers, string[] Subscriptions, string[] Deactivated);

/// <summary>Work that needs the classes of an application. It has one of the parts.</summary>
internal sealed record SiloRequest(EditRequest? Edit = null, IndexRequest? Index = null, ReleaseRequest? Release = null)
{
    /// <summary>The <c>ClusterId</c> of the silos that may take it; null: any.</summary>
    public string? Set { get; init; }
}

/// <summary>The members of <c>IndexCheck</c>.</summary>
internal sealed record IndexCheckReport(long States, long Missing, long Stale, long Duplicates);

/// <param name="Error">Why the request has failed.</param>
/// <param name="Revision">The new revision of an edited state.</param>
/// <param name="Warning">What is left to do after an edit.</param>
/// <param name="Grains">The results of a lookup.</param>
/// <param name="Check">The result of a comparison.</param>
internal sealed record SiloAnswer(
    string? Error = null,
    ulong? Revision = null,
    string? Warning = null,
    string[]? Grains = null,
    IndexCheckReport? Check = null
);

/// <summary>
/// Carries requests of the command line to the silos, through the records <c>SERVICE/{requests}/waiting/ID</c> and
/// <c>SERVICE/{requests}/answers/ID</c>. A silo replaces the first by an empty answer, so at most one executes a request. Both expire.
/// </summary>
internal sealed class SiloRequests(ILatticeClient client, string service, TimeProvider time)
{
    /// <summary>How often a silo looks for requests. A watch would make the cluster record all changes of the application.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private const string Folder = "{requests}";

    private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AnswerInterval = TimeSpan.FromMilliseconds(50);

    private readonly byte[] _waiting = [.. RecordKey.Prefix(service), .. Encoding.ASCII.GetBytes($"{Folder}/waiting/")];
    private readonly byte[] _answers = [.. RecordKey.Prefix(service), .. Encoding.ASCII.GetBytes($"{Folder}/answers/")];
    private readonly StateParts _parts = new(RecordKey.Prefix(service, Folders.StateParts));

    /// <summary>Returns null if no silo has taken the request. It is withdrawn then, and also after a cancellation.</summary>
    /// <exception cref="LatticeException">The silo has ended before its answer.</exception>
    public async Task<SiloAnswer?> AskAsync(SiloRequest request, CancellationToken cancellation)
    {
        byte[] key = [.. _waiting, .. Encoding.ASCII.GetBytes(StateValue.NewId())];
        byte[] value = JsonSerializer.SerializeToUtf8Bytes(request, LayoutJson.Default.SiloRequest);
        await client.ExecuteAsync(new Command([], _parts.Write(key, value, compresses: true, TimeToLive).Writes), CancellationToken.None);
        if (!await IsTakenAsync(key, cancellation))
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }

        while (await client.GetAsync(AnswerOf(key), cancellation: cancellation) is { } answer)
        {
            if (!answer.Value.IsEmpty)
            {
                return JsonSerializer.Deserialize(answer.Value.Span, LayoutJson.Default.SiloAnswer);
            }

            await Task.Delay(AnswerInterval, time, cancellation);
        }

        throw new LatticeException("The silo that took the request has ended without an answer. It may have done the work.");
    }

    /// <summary>Returns why the silos may still have the grains in their memory; null if they have released them.</summary>
    public async Task<string?> TryReleaseAsync(SiloRequest request, CancellationToken cancellation) =>
        await AskAsync(request, cancellation).ConfigureAwait(false) is { } answer
            ? answer.Error
            : $"No silo of '{request.Set}' has answered. A killed one counts for 30 s, and one of version 0.6.0 never answers.";

    /// <summary>Returns the keys and contents of the requests that wait.</summary>
    public async Task<List<(byte[] Key, SiloRequest Request)>> FindAsync(CancellationToken cancellation)
    {
        var requests = new List<(byte[], SiloRequest)>();
        await foreach (ScannedRecord found in client.ScanLocalAsync(KeyRange.Prefix(_waiting), cancellation).Take(10).ConfigureAwait(false))
        {
            byte[] key = found.Key.ToArray();
            (_, ReadOnlyMemory<byte>? value) = await _parts.ReadAsync(client, key, found.Record, cancellation).ConfigureAwait(false);
            if (value is { } json && JsonSerializer.Deserialize(json.Span, LayoutJson.Default.SiloRequest) is { } request)
            {
                requests.Add((key, request));
            }
        }

        return requests;
    }

    /// <summary>Does the work of a request and stores its answer, unless another silo has taken it.</summary>
    public async Task AnswerAsync(byte[] key, Func<Task<SiloAnswer>> work, CancellationToken cancellation)
    {
        var take = new Command(
            [Condition.Exists(key)],
            [Operation.Delete(key), Operation.Put(AnswerOf(key), ReadOnlyMemory<byte>.Empty, TimeToLive)]
        );
        if ((await client.ExecuteAsync(take, cancellation).ConfigureAwait(false)).Status != CommandStatus.Done)
        {
            return;
        }

        Task<SiloAnswer> working = work();
        while (await Task.WhenAny(working, Task.Delay(TimeToLive / 6, time, cancellation)).ConfigureAwait(false) != working)
        {
            await client.ExpireAsync(AnswerOf(key), TimeToLive, cancellation).ConfigureAwait(false);
        }

        byte[] answer = JsonSerializer.SerializeToUtf8Bytes(await working.ConfigureAwait(false), LayoutJson.Default.SiloAnswer);
        await client.PutAsync(AnswerOf(key), answer, TimeToLive, cancellation).ConfigureAwait(false);
    }

    private byte[] AnswerOf(byte[] request) => [.. _answers, .. request.AsSpan(_waiting.Length)];

    private async Task<bool> IsTakenAsync(byte[] key, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        while (time.GetElapsedTime(began) < Patience && !cancellation.IsCancellationRequested)
        {
            if (await client.GetAsync(AnswerOf(key), cancellation: CancellationToken.None) is not null)
            {
                return true;
            }

            await Task.Delay(AnswerInterval, time, CancellationToken.None);
        }

        return !await client.DeleteAsync(key, CancellationToken.None);
    }
}
