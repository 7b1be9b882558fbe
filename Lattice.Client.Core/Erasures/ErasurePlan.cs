using System.Globalization;
using System.Text;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Erasures;

/// <summary>What an erasure will remove. Making a plan changes nothing.</summary>
/// <param name="Service">Service id of the application.</param>
/// <param name="Grains">The ids, <c>TYPE/KEY</c>.</param>
/// <param name="Erased">The grains and their streams.</param>
/// <param name="Ranges">The keys of their states, journals and transactional states.</param>
/// <param name="Namesakes">Stored grains of other types that have one of the keys, and stay.</param>
internal sealed record ErasurePlan(string Service, string[] Grains, ErasedData Erased, KeyRange[] Ranges, string[] Namesakes)
{
    /// <summary>Most grains, and most streams, in one erasure.</summary>
    public const int MaxIds = 100;

    /// <summary>The number of the records of each kind. A subscription to a stream that stays counts as one.</summary>
    public Dictionary<OwnedKind, long> Found { get; } = [];

    /// <summary>The grains that have a record or a subscription.</summary>
    public HashSet<string> GrainsWithData { get; } = [];

    /// <summary>The erased streams that have records.</summary>
    public SortedSet<string> Streams { get; } = new(StringComparer.Ordinal);

    /// <summary>The records with subscriptions, of the erased streams and of those that the grains receive.</summary>
    public List<ErasedRecord> Subscriptions { get; } = [];

    /// <param name="client">The client.</param>
    /// <param name="service">Service id of the application.</param>
    /// <param name="grains">The ids.</param>
    /// <param name="streams">Their streams. Null: those with the key of one of the grains.</param>
    /// <param name="cancellation">Ends the search.</param>
    /// <exception cref="ArgumentException">An id has another form, or there are too many.</exception>
    /// <exception cref="InvalidOperationException">A stream with such a key may belong to another grain.</exception>
    public static async Task<ErasurePlan> MakeAsync(
        ILatticeClient client,
        string service,
        string[] grains,
        StreamName[]? streams,
        CancellationToken cancellation
    )
    {
        Validate(grains, streams);
        StateGroup[] groups = await StateGroups.FindAsync(client, service, cancellation).ToArrayAsync(cancellation).ConfigureAwait(false);
        string[] keys = [.. grains.Select(KeyOf).Distinct()];
        string[] namesakes = await FindNamesakesAsync(client, groups, grains, cancellation).ConfigureAwait(false);
        string[] shared = Array.FindAll(keys, key => IsNumber(key) || namesakes.Any(other => KeyOf(other) == key));
        IEnumerable<string> ofStreams = streams?.Select(stream => ErasedData.OfStream(service, stream))
            ?? keys.Except(shared).Select(key => ErasedData.OfStreamKey(service, key));
        IEnumerable<KeyRange> ranges =
            from grain in grains
            from same in groups
            where grain == $"{same.Type}/{KeyOf(grain)}"
            select same.RangeOf(KeyOf(grain));
        var erased = new ErasedData(grains.Select(grain => ErasedData.OfGrain(service, grain)).Concat(ofStreams));
        var plan = new ErasurePlan(service, grains, erased, [.. ranges], namesakes);
        await plan.SurveyAsync(client, streams is null ? shared : null, cancellation).ConfigureAwait(false);
        return plan;
    }

    public static InvalidOperationException Refusal(string reason) => new($"{reason} Nothing was erased.");

    private static void Validate(string[] grains, StreamName[]? streams)
    {
        if (grains.Length is 0 or > MaxIds || streams?.Length > MaxIds)
        {
            throw new ArgumentException($"An erasure takes 1 to {MaxIds} grains, and at most {MaxIds} streams.");
        }

        if (Array.Find(grains, IsWrong) is { } wrong)
        {
            throw new ArgumentException($"'{wrong}' is no grain id TYPE/KEY of at most {RecordOwner.MaxGrainBytes} bytes.");
        }

        static bool IsWrong(string id) =>
            id.Split('/', 2) is not [[_, ..], [_, ..]] || Encoding.UTF8.GetByteCount(id) > RecordOwner.MaxGrainBytes;
    }

    private static string KeyOf(string grain) => grain.Split('/', 2)[1];

    /// <summary>Order 42 has nothing to do with customer 42. That also holds for the empty Guid.</summary>
    private static bool IsNumber(string key) => StreamKeysOf(key).Length > 1;

    /// <summary>Orleans writes an integer in hexadecimal digits for a grain, and in decimal ones for a stream.</summary>
    private static string[] StreamKeysOf(string key) =>
        long.TryParse(key, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long number)
        && !key.Any(char.IsAsciiLetterLower)
            ? [key, number.ToString(CultureInfo.InvariantCulture)]
            : [key];

    private static async Task<string[]> FindNamesakesAsync(
        ILatticeClient client,
        StateGroup[] groups,
        string[] grains,
        CancellationToken cancellation
    )
    {
        (string Grain, Task<LatticeRecord?> Stored)[] others =
        [
            .. from key in grains.Select(KeyOf).Distinct()
            from same in groups
            where same.State != Folders.Subscriptions && !grains.Contains($"{same.Type}/{key}")
            select ($"{same.Type}/{key}", client.GetAsync(same.MainKeyOf(key), cancellation: cancellation)),
        ];
        LatticeRecord?[] records = await Task.WhenAll(others.Select(other => other.Stored)).ConfigureAwait(false);
        return [.. others.Where((_, place) => records[place] is not null).Select(other => other.Grain).Distinct()];
    }

    /// <summary>Without <paramref name="sharedKeys"/>, the caller has named the streams, and none is doubtful.</summary>
    private async Task SurveyAsync(ILatticeClient client, string[]? sharedKeys, CancellationToken cancellation)
    {
        var doubtful = new SortedSet<string>(StringComparer.Ordinal);
        var others = new SortedSet<string>(Namesakes, StringComparer.Ordinal);
        IEnumerable<string> ofDoubtful = (sharedKeys ?? []).SelectMany(StreamKeysOf).Select(key => ErasedData.OfStreamKey(Service, key));
        var sweep = new ErasureSweep(client, Service, new ErasedData(Erased.Hashes.Concat(ofDoubtful)), Ranges);
        await foreach (ErasedRecord found in sweep.FindAsync(cancellation).ConfigureAwait(false))
        {
            Note(found);
            if (found is { IsShared: false, Owner: { Stream: { } stream, Kind: not OwnedKind.DeliveryError } })
            {
                string[] strangers = sharedKeys is null ? [] : [.. found.Subscribers.Except(Grains)];
                others.UnionWith(strangers);
                (strangers is [] && Erased.ContainsStream(Service, stream) ? Streams : doubtful).Add($"{stream}");
            }
        }

        if (doubtful.Count > 0)
        {
            throw Refusal(
                $"These streams have the key of an erased grain, but may belong to other grains: {string.Join(", ", doubtful)}. "
                    + (others.Count == 0 ? "" : $"Among those are {string.Join(", ", others.Take(5))}. ")
                    + "Say which streams to erase."
            );
        }
    }

    private void Note(ErasedRecord found)
    {
        OwnedKind kind = found.Owner.Kind;
        Found[kind] = Found.GetValueOrDefault(kind) + 1;
        GrainsWithData.UnionWith(Grains.Intersect([.. found.Subscribers, found.Owner.Grain ?? ""]));
        if (kind == OwnedKind.Subscriptions)
        {
            Subscriptions.Add(found);
        }
    }
}
