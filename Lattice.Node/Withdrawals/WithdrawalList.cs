using System.Text.Json;
using System.Text.Json.Serialization;

namespace Lattice.Node.Withdrawals;

/// <summary>
/// The withdrawals that a node or an archive knows (<c>docs/internals/withdrawals.md</c>). Lists can be united in any order, so they need
/// no consensus, and outlast every history. Immutable.
/// </summary>
public sealed class WithdrawalList
{
    /// <summary>Beyond this size, the oldest entries are forgotten. It holds about 8,000, and fits into a request to a peer.</summary>
    internal const int MaxBytes = 1 << 20;

    private readonly Dictionary<(string Kind, string Hash, ulong History), Withdrawal> _entries;

    private WithdrawalList(Dictionary<(string Kind, string Hash, ulong History), Withdrawal> entries, DateTimeOffset? forgottenUntil)
    {
        (_entries, ForgottenUntil) = (entries, forgottenUntil);
        HasDoubt = ListDoubts.FindOpen(this).Any();
    }

    public static WithdrawalList None { get; } = new([], forgottenUntil: null);

    /// <summary>The time of the newest entry for which there was no space; null if the list is complete.</summary>
    public DateTimeOffset? ForgottenUntil { get; }

    internal int Count => _entries.Count;

    internal IEnumerable<Withdrawal> Entries => _entries.Values;

    internal Withdrawal[] Erasures => field ??= [.. Entries.Where(entry => entry is { Kind: Withdrawal.Erased, Service: not null })];

    /// <summary>Whether a node was restored without the list, so that it may lack erasures.</summary>
    internal bool HasDoubt { get; }

    private ILookup<string, Withdrawal> ByOrigin => field ??= Entries.ToLookup(entry => OriginOf(entry.Hash), StringComparer.Ordinal);

    /// <exception cref="InvalidDataException">The bytes are no list. The message continues a sentence about them.</exception>
    internal static WithdrawalList Decode(ReadOnlySpan<byte> json)
    {
        try
        {
            Content content = JsonSerializer.Deserialize(json, WithdrawalJson.Default.Content) ?? throw new JsonException("It is empty.");
            return None.With(content.Entries, content.ForgottenUntil);
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"is no list of withdrawals: {e.Message.TrimEnd('.')}", e);
        }
    }

    /// <summary>Returns the same object if the other list adds nothing.</summary>
    public WithdrawalList Union(WithdrawalList other) => With(other._entries.Values, other.ForgottenUntil);

    /// <summary>Whether a login of <see cref="ILoginWithdrawals"/> is withdrawn.</summary>
    public bool HasLogin(string login) => _entries.ContainsKey((Withdrawal.Login, login, 0));

    /// <summary>Returns the hash and the time of each erasure of a grain or a stream.</summary>
    public IEnumerable<(string Hash, ulong AtMs)> ListErasures() => Erasures.Select(entry => (entry.Hash, entry.Revision));

    /// <summary>Returns the same object if the entries add nothing.</summary>
    internal WithdrawalList With(IEnumerable<Withdrawal> entries) => With(entries, forgottenUntil: null);

    internal Withdrawal? Find(string kind, string hash) => _entries.GetValueOrDefault((kind, hash, 0UL));

    /// <summary>Returns the hash of the first secret of the token that has this one.</summary>
    internal string OriginOf(string hash) => Find(Withdrawal.LaterSecret, hash)?.Origin ?? hash;

    /// <summary>Returns the entries of all secrets of a token, also of those that it has got in another history.</summary>
    internal IEnumerable<Withdrawal> FindOfToken(string kind, string hash) => ByOrigin[OriginOf(hash)].Where(entry => entry.Kind == kind);

    internal byte[] Encode() =>
        JsonSerializer.SerializeToUtf8Bytes(new Content([.. NewestFirst(_entries.Values)], ForgottenUntil), WithdrawalJson.Default.Content);

    private static IEnumerable<Withdrawal> NewestFirst(IEnumerable<Withdrawal> entries) =>
        entries
            .OrderByDescending(entry => entry.At)
            .ThenBy(entry => entry.Hash, StringComparer.Ordinal)
            .ThenBy(entry => entry.Kind, StringComparer.Ordinal)
            .ThenBy(entry => entry.History);

    private static DateTimeOffset? Later(DateTimeOffset? one, DateTimeOffset? other) => one is null || other > one ? other : one;

    private static WithdrawalList Limit(IEnumerable<Withdrawal> entries, DateTimeOffset? forgottenUntil)
    {
        var kept = new Dictionary<(string Kind, string Hash, ulong History), Withdrawal>();
        int bytes = 0;

        // Any application can erase grains. That must not push a revoked token out.
        foreach (Withdrawal entry in NewestFirst(entries).OrderBy(entry => entry.Kind == Withdrawal.Erased))
        {
            bytes += JsonSerializer.SerializeToUtf8Bytes(entry, WithdrawalJson.Default.Withdrawal).Length;
            if (bytes > MaxBytes)
            {
                forgottenUntil = Later(forgottenUntil, entry.At);
            }
            else
            {
                kept.Add(entry.Key, entry);
            }
        }

        return new WithdrawalList(kept, forgottenUntil);
    }

    private WithdrawalList With(IEnumerable<Withdrawal> entries, DateTimeOffset? forgottenUntil)
    {
        Withdrawal[] added = [.. entries.Where(entry => IsNew(entry, _entries))];
        forgottenUntil = Later(ForgottenUntil, forgottenUntil);
        if (added.Length == 0 && forgottenUntil == ForgottenUntil)
        {
            return this;
        }

        var all = new Dictionary<(string Kind, string Hash, ulong History), Withdrawal>(_entries);
        foreach (Withdrawal entry in added.Where(entry => IsNew(entry, all)))
        {
            all[entry.Key] = entry;
        }

        // A full list may drop all that was added. It must not count as changed then, or two nodes would send it to each other for ever.
        WithdrawalList united = Limit(all.Values, forgottenUntil);
        bool isChanged = united.ForgottenUntil != ForgottenUntil || united._entries.Values.Any(entry => IsNew(entry, _entries));
        return isChanged ? united : this;

        static bool IsNew(Withdrawal entry, Dictionary<(string Kind, string Hash, ulong History), Withdrawal> known) =>
            !known.TryGetValue(entry.Key, out Withdrawal? same) || entry.Replaces(same);
    }

    internal sealed record Content(Withdrawal[] Entries, DateTimeOffset? ForgottenUntil);
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    RespectNullableAnnotations = true
)]
[JsonSerializable(typeof(WithdrawalList.Content))]
internal sealed partial class WithdrawalJson : JsonSerializerContext;
