using Lattice.Grains.Access;

namespace Lattice.Node.Withdrawals;

/// <summary>Something that an operator has taken back, and that no recovery may bring back. It is named by a hash.</summary>
/// <param name="Kind">A text, so that a node passes on the kinds of later versions.</param>
/// <param name="Hash">SHA-256 in lower-case hexadecimal digits. In <see cref="ListDoubts"/>, the name of a restore.</param>
/// <param name="At">When it takes effect.</param>
internal sealed record Withdrawal(string Kind, string Hash, DateTimeOffset At)
{
    public const string RevokedToken = "revoked";
    public const string RotatedSecret = "rotated";
    public const string ChangedRights = "changed";
    public const string LaterSecret = "successor";
    public const string Login = "login";
    public const string Erased = "erased";

    /// <summary>For <see cref="RotatedSecret"/>: the lifetime of the secret that has replaced it; null if that does not expire.</summary>
    public TimeSpan? NextLifetime { get; init; }

    /// <summary>For <see cref="LaterSecret"/>: the hash of the token's first secret.</summary>
    public string? Origin { get; init; }

    /// <summary>For <see cref="ChangedRights"/>: the token after the change.</summary>
    public TokenRecord? Rights { get; init; }

    /// <summary>For <see cref="Erased"/>: the service id of the application.</summary>
    public string? Service { get; init; }

    /// <summary>
    /// For <see cref="ChangedRights"/>: the revision of the cluster's tokens that has these rights. For <see cref="Erased"/>: its time in
    /// milliseconds, so that a repetition replaces it.
    /// </summary>
    public ulong Revision { get; init; }

    /// <summary>For <see cref="ChangedRights"/>: where it was seen. A change does not replace that of another history.</summary>
    public ulong History { get; init; }

    // With the service, one application cannot replace the erasure of another.
    internal (string Kind, string Hash, ulong History) Key => (Kind + Service, Hash, History);

    /// <summary>Decides between two entries with the same key, on every node alike.</summary>
    public bool Replaces(Withdrawal other) => Revision == other.Revision ? At < other.At : Revision > other.Revision;
}

/// <summary>Finds withdrawals in the state that this node has applied.</summary>
internal interface IWithdrawalSource
{
    /// <summary>Returns at least those since the last call. It is called often, by one thread at a time.</summary>
    IEnumerable<Withdrawal> FindNew();
}
