using Lattice.Grains.Access;
using Lattice.Grains.Requests;

namespace Lattice.Client;

/// <summary>A request failed. The message says what happened, what it means and what to do.</summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Alias("lattice.exception")]
public class LatticeException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Numbers of the requests in a batch that the node has rejected; null: all.</summary>
    [field: NonSerialized]
    internal HashSet<int>? Rejected { get; init; }

    /// <summary>For each caller of a batch. A shared exception collects the stack traces of all, and is slow to print.</summary>
    internal LatticeException Copy() => (LatticeException)MemberwiseClone();
}

/// <summary>No node is reachable, or the group has no majority. A write was not applied.</summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Alias("lattice.unavailable-exception")]
public sealed class LatticeUnavailableException(string message, Exception? inner = null) : LatticeException(message, inner);

/// <summary>
/// The request was not answered in time. A write may have been applied, or may still be: read the record before you repeat it.
/// </summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Alias("lattice.timeout-exception")]
public sealed class LatticeTimeoutException(string message, Exception? inner = null) : LatticeException(message, inner);

/// <summary>The queues of the cluster or of this client are full. Nothing was done.</summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Alias("lattice.overloaded-exception")]
public sealed class LatticeOverloadedException(string message) : LatticeException(message);

/// <summary>The group's leader has no free disk space. Nothing was done; reads continue.</summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Alias("lattice.disk-full-exception")]
public sealed class LatticeDiskFullException(string message) : LatticeException(message);

/// <summary>
/// The cluster rejected the client. Its token is missing, unknown, revoked, expired or lacks the permission, or its certificate is
/// invalid. Nothing was done.
/// </summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Alias("lattice.access-exception")]
public sealed class LatticeAccessException(AccessRefusal? refusal, string message, Exception? inner = null)
    : LatticeException(message, inner)
{
    /// <summary>Why the token was rejected; null if the connection was rejected (certificate, TLS).</summary>
    [Id(0)]
    public AccessRefusal? Refusal { get; internal set; } = refusal;
}

/// <summary>The client's token has reached a quota. Nothing was done. Deletes are never rejected this way.</summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Alias("lattice.quota-exception")]
public sealed class LatticeQuotaException(AccessRefusal quota, string message) : LatticeException(message)
{
    /// <summary><see cref="AccessRefusal.BytesQuota"/> or <see cref="AccessRefusal.RequestQuota"/>.</summary>
    [Id(0)]
    public AccessRefusal Quota { get; internal set; } = quota;
}

/// <summary>A put names a lease that has expired or was revoked. Nothing was done.</summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Alias("lattice.lease-expired-exception")]
public sealed class LatticeLeaseExpiredException(ulong lease)
    : LatticeException($"The lease {lease:x16} has ended or never existed. Nothing was done. Grant a new one, and write its records again.")
{
    /// <summary>Id of the lease.</summary>
    [Id(0)]
    public ulong Lease { get; internal set; } = lease;
}

/// <summary>The cluster no longer has all changes after the position of a watch. Read the records again, then watch.</summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Alias("lattice.watch-expired-exception")]
public sealed class LatticeWatchExpiredException()
    : LatticeException(
        "The cluster does not have all changes after this position. They exceed keep_changes_minutes or keep_changes_mb, or the cluster "
            + "was restored or replaced. Read the records again, then watch: SnapshotAndWatchAsync does both."
    );

/// <summary>The request is invalid: for example too large, or an increment of a value that is no number. Nothing was done.</summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Alias("lattice.request-exception")]
public sealed class LatticeRequestException(RefusalReason reason, string message) : LatticeException(message)
{
    /// <summary>The limit or rule that the request violates.</summary>
    [Id(0)]
    public RefusalReason Reason { get; internal set; } = reason;
}

/// <summary>The cluster has not confirmed an administrative change. The message has the reason.</summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Alias("lattice.admin-exception")]
public sealed class LatticeAdminException(string message) : LatticeException(message)
{
    /// <summary>For a change of a token, why it has failed; null for other changes.</summary>
    [Id(0)]
    public TokenOutcome? Outcome { get; internal set; }
}
