using Grpc.Core;

namespace Lattice.Etcd;

/// <summary>Errors with etcd's codes and texts. Clients compare both.</summary>
internal static class Errors
{
    public static RpcException EmptyKey => Server(StatusCode.InvalidArgument, "key is not provided");
    public static RpcException KeyNotFound => Server(StatusCode.InvalidArgument, "key not found");
    public static RpcException ValueProvided => Server(StatusCode.InvalidArgument, "value is provided");
    public static RpcException LeaseProvided => Server(StatusCode.InvalidArgument, "lease is provided");
    public static RpcException TooManyOperations => Server(StatusCode.InvalidArgument, "too many operations in txn request");
    public static RpcException DuplicateKey => Server(StatusCode.InvalidArgument, "duplicate key given in txn request");
    public static RpcException InvalidSort => Server(StatusCode.InvalidArgument, "invalid sort option");
    public static RpcException RequestTooLarge => Server(StatusCode.InvalidArgument, "request is too large");
    public static RpcException Compacted => Server(StatusCode.OutOfRange, "mvcc: required revision has been compacted");
    public static RpcException FutureRevision => Server(StatusCode.OutOfRange, "mvcc: required revision is a future revision");
    public static RpcException NoSpace => Server(StatusCode.ResourceExhausted, "mvcc: database space exceeded");
    public static RpcException TooManyRequests => Server(StatusCode.ResourceExhausted, "too many requests");
    public static RpcException LeaseNotFound => Server(StatusCode.NotFound, "requested lease not found");
    public static RpcException LeaseExists => Server(StatusCode.FailedPrecondition, "lease already exists");
    public static RpcException LeaseTooLong => Server(StatusCode.OutOfRange, "too large lease TTL");
    public static RpcException NoLeader => Server(StatusCode.Unavailable, "no leader");
    public static RpcException Stopped => Server(StatusCode.Unavailable, "server stopped");
    public static RpcException Timeout => Server(StatusCode.Unavailable, "request timed out");
    public static RpcException LeaderFailed => Server(StatusCode.Unavailable, "request timed out, possibly due to previous leader failure");
    public static RpcException Corrupt => Server(StatusCode.DataLoss, "corrupt cluster");
    public static RpcException BadTransferee => Server(StatusCode.FailedPrecondition, "bad leader transferee");
    public static RpcException AuthNotEnabled => Server(StatusCode.FailedPrecondition, "authentication is not enabled");
    public static RpcException AuthFailed => Server(StatusCode.InvalidArgument, "authentication failed, invalid user ID or password");
    public static RpcException UserEmpty => Server(StatusCode.InvalidArgument, "user name is empty");
    public static RpcException InvalidToken => Server(StatusCode.Unauthenticated, "invalid auth token");
    public static RpcException PermissionDenied => Server(StatusCode.PermissionDenied, "permission denied");
    public static RpcException UserNotFound => Server(StatusCode.FailedPrecondition, "user name not found");
    public static RpcException RoleNotFound => Server(StatusCode.FailedPrecondition, "role name not found");
    public static RpcException UserExists => Server(StatusCode.FailedPrecondition, "user name already exists");
    public static RpcException RoleExists => Server(StatusCode.FailedPrecondition, "role name already exists");
    public static RpcException RoleEmpty => Server(StatusCode.InvalidArgument, "role name is empty");
    public static RpcException RoleNotGranted => Server(StatusCode.FailedPrecondition, "role is not granted to the user");
    public static RpcException PermissionNotGiven => Server(StatusCode.InvalidArgument, "permission not given");
    public static RpcException PermissionNotGranted => Server(StatusCode.FailedPrecondition, "permission is not granted to the role");
    public static RpcException RootMissing => Server(StatusCode.FailedPrecondition, "root user does not exist");
    public static RpcException RootRoleMissing => Server(StatusCode.FailedPrecondition, "root user does not have root role");
    public static RpcException InvalidAuthChange => Server(StatusCode.InvalidArgument, "invalid auth management");
    public static RpcException OldAuthRevision => Server(StatusCode.InvalidArgument, "revision of auth store is old");
    public static RpcException NotElected => Of(StatusCode.Unknown, "election: not leader");
    public static RpcException NoneElected => Of(StatusCode.Unknown, "election: no leader");
    public static RpcException LeaderKeyMissing => Of(StatusCode.Unknown, "\"leader\" field must be provided");
    public static RpcException SessionExpired => Of(StatusCode.Unknown, "mutex: session is expired");

    public static RpcException ResponseTooLarge =>
        Of(StatusCode.ResourceExhausted, "lattice: the response is too large. Nothing was changed. Request fewer keys at a time");

    public static RpcException Reloaded =>
        Of(StatusCode.Unavailable, "lattice: the node has loaded the key space again. Resume the watch from its last revision");

    public static RpcException ImportInterrupted =>
        Of(StatusCode.Aborted, "lattice: a change of the leader or another import has interrupted this one");

    public static RpcException Rejected(string reason) => Of(StatusCode.FailedPrecondition, $"lattice: {reason}");

    public static bool Is(this RpcException error, RpcException other) =>
        error.StatusCode == other.StatusCode && error.Status.Detail == other.Status.Detail;

    public static RpcException OverShare(string owner, string limit) =>
        Of(
            StatusCode.ResourceExhausted,
            $"lattice: The {owner} would exceed {limit} with its etcd keys, their history and its leases. Nothing was done. "
                + "Delete keys, and let an operator compact the history or raise the limit."
        );

    public static RpcException Unsupported(string remedy) => Of(StatusCode.Unimplemented, $"lattice: not supported. {remedy}");

    public static RpcException Of(StatusCode code, string message) => new(new Status(code, message));

    public static Reply ToReply(this RpcException error) =>
        new()
        {
            Failure = new Failure { Code = (int)error.StatusCode, Message = error.Status.Detail },
        };

    private static RpcException Server(StatusCode code, string message) => Of(code, $"etcdserver: {message}");
}
