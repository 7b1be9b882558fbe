namespace Lattice.Grains.Requests;

/// <summary>Outcome of a command. The numbers are part of the wire format.</summary>
public enum CommandStatus : byte
{
    /// <summary>The operations were executed.</summary>
    Done = 0,

    /// <summary>A condition did not hold. Nothing was changed.</summary>
    ConditionFailed = 1,

    /// <summary>The command was rejected. Nothing was changed.</summary>
    Refused = 2,
}

/// <summary>Reason for a rejection. The numbers are part of the wire format.</summary>
public enum RefusalReason : ushort
{
    /// <summary>The request was not rejected.</summary>
    None = 0,

    /// <summary>The request is malformed.</summary>
    Malformed = 1,

    /// <summary>A key is longer than the cluster's limit.</summary>
    KeyTooLarge = 2,

    /// <summary>A value is longer than the cluster's limit.</summary>
    ValueTooLarge = 3,

    /// <summary>A command has more conditions or operations than the cluster's limit.</summary>
    TransactionTooLarge = 4,

    /// <summary>The keys of a command belong to different slots.</summary>
    DifferentSlots = 5,

    /// <summary>A command writes a key twice.</summary>
    WrittenTwice = 6,

    /// <summary>A command was retried after its result had been discarded.</summary>
    Forgotten = 7,

    /// <summary>The session exceeds the limit of outstanding commands.</summary>
    TooManyOutstanding = 8,

    /// <summary>The group does not know the session and may have discarded it.</summary>
    SessionForgotten = 9,

    /// <summary>The group does not own the slot.</summary>
    WrongGroup = 10,

    /// <summary>The request can be repeated shortly: usually, a transaction over several groups has locked a key.</summary>
    Busy = 11,

    /// <summary>The record of an increment is no 64-bit integer, or the sum would be none.</summary>
    NotACounter = 12,

    /// <summary>The request needs a higher feature level than the node knows the cluster to have.</summary>
    FeatureLevel = 13,

    /// <summary>The key is that of a grain's state with an index, which only the application's silos can keep right.</summary>
    IndexedState = 14,
}

/// <summary>Result of a command.</summary>
/// <param name="Status">Outcome of the command.</param>
/// <param name="Revision">Revision of the group after the command, which is that of the written records.</param>
/// <param name="Records">
/// Done: one record for each operation: the previous record of a put, the deleted record or the record read. Condition failed:
/// the record of each condition.
/// </param>
/// <param name="Held">Condition failed: whether each condition held.</param>
/// <param name="Reason">Refused: the reason.</param>
/// <param name="Message">Refused: description of the error and the limit.</param>
public sealed record CommandResult(
    CommandStatus Status,
    ulong Revision,
    IReadOnlyList<LatticeRecord?> Records,
    IReadOnlyList<bool> Held,
    RefusalReason Reason,
    string Message
);
