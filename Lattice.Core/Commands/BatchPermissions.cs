using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Commands;

/// <summary>Requests of a batch that a token may not make.</summary>
/// <param name="Action">What the first one does, to follow "may not". It names only what the client has sent.</param>
/// <param name="Requests">Their numbers; null: the whole batch.</param>
public sealed record Violation(string Action, List<int>? Requests = null)
{
    internal const string NotItsOwn = "is not its own";

    /// <summary>Whether it concerns a lease or a transaction of another token, which no grant permits.</summary>
    public bool IsOfAnotherToken => Action.EndsWith(NotItsOwn, StringComparison.Ordinal);

    /// <summary>Whether a grant to read would permit it, although it may be part of a write.</summary>
    public bool OnlyReads => Action.StartsWith("read ", StringComparison.Ordinal);

    /// <summary>The action for logs, which have no keys. An action shows a key in quotes, or in hexadecimal.</summary>
    public string ActionWithoutKeys =>
        Action.Contains('\'', StringComparison.Ordinal) || Action.Contains(" 0x", StringComparison.Ordinal)
            ? $"{Action.Split(' ')[0]} keys outside its grants"
            : Action;
}

/// <summary>Checks every key of a client's batch against the permissions of its token. What cannot be parsed is rejected.</summary>
public static class BatchPermissions
{
    private static readonly Violation Malformed = new("send a malformed batch");

    [ThreadStatic]
    private static ParsedCommand? _parsed;

    /// <summary>Returns null if all commands are permitted.</summary>
    public static Violation? CheckWrites(ReadOnlySpan<byte> batch, TokenRecord token)
    {
        var permissions = Permissions.Of(token);
        if (IsUnrestricted(batch, permissions.Writable, permissions))
        {
            return null;
        }

        if (!WriteBatchReader.TryReadHeader(batch, out WriteBatchReader reader))
        {
            return Malformed;
        }

        ParsedCommand command = _parsed ??= new ParsedCommand();
        Violation? found = null;
        for (int i = 0; i < reader.Count; i++)
        {
            if (!reader.TryRead(command))
            {
                return Malformed;
            }

            Add(ref found, i, Check(command, batch, permissions));
        }

        return found;
    }

    /// <summary>Returns null if all queries are permitted.</summary>
    public static Violation? CheckQueries(ReadOnlyMemory<byte> batch, TokenRecord token)
    {
        var permissions = Permissions.Of(token);
        ReadOnlySpan<byte> bytes = batch.Span;
        if (IsUnrestricted(bytes, permissions.Readable, permissions))
        {
            return null;
        }

        if (ChangeQuery.Is(bytes))
        {
            return ChangeQuery.TryDecode(batch) is { } query ? Check(query, permissions.Readable) : Malformed;
        }

        var reader = new WireReader(bytes);
        bool isKnown = reader.U8() == QueryBatch.Version;
        Violation? found = null;
        for (uint i = 0, count = reader.U32(); i < count && isKnown && !reader.Failed; i++)
        {
            switch ((QueryKind)reader.U8())
            {
                case QueryKind.Get:
                    ReadOnlySpan<byte> key = bytes[reader.Bytes16()];
                    Add(ref found, (int)i, permissions.MayRead(key) ? null : $"read {Describe(key)}");
                    break;
                case QueryKind.Scan:
                    Add(ref found, (int)i, CheckRange("scan", bytes[reader.Bytes16()], bytes[reader.Bytes16()], permissions.Readable));
                    reader.Raw(sizeof(uint) + sizeof(uint) + sizeof(bool));
                    break;
                case QueryKind.CheckSlots:
                    reader.U64();
                    break;
                default:
                    isKnown = false;
                    break;
            }
        }

        return isKnown && reader.AtEnd ? found : Malformed;
    }

    /// <summary>Returns null if a token may read, or else write, the keys from one to another, exclusive.</summary>
    public static Violation? CheckRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, TokenRecord token, bool isWrite)
    {
        var permissions = Permissions.Of(token);
        string? action = isWrite ? CheckRange("write", from, to, permissions.Writable) : CheckRange("read", from, to, permissions.Readable);
        return action is null ? null : new Violation(action);
    }

    /// <summary>Returns the action if a range exceeds the permitted keys; null if it does not.</summary>
    private static string? CheckRange(string verb, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, KeyRanges permitted) =>
        permitted.Covers(from, to) ? null
        : SystemKeys.IsSystem(from) ? "list the records of a lease of another token"
        : $"{verb} the keys from {(from.IsEmpty ? "the first" : CommandRules.Show(from))} "
            + $"to {(to.IsEmpty ? "the last" : CommandRules.Show(to))}";

    // Most batches of a token with a role need no parsing.
    private static bool IsUnrestricted(ReadOnlySpan<byte> batch, KeyRanges permitted, Permissions permissions) =>
        permitted.IsAll && (permissions.IsAdministrator || batch.IndexOf(SystemKeys.EtcdPrefix) < 0);

    private static void Add(ref Violation? found, int request, string? action)
    {
        if (action is not null)
        {
            (found ??= new Violation(action, [])).Requests!.Add(request);
        }
    }

    private static string? Check(ParsedCommand command, ReadOnlySpan<byte> batch, Permissions permissions)
    {
        UInt128 transaction = command.Decided != 0 ? command.Decided : command.Transaction;
        if (transaction != 0 && !permissions.MayTakePartIn(transaction))
        {
            return $"use {Describe(SystemKeys.Transaction(transaction))}";
        }

        foreach (ref readonly ParsedCondition condition in command.Conditions)
        {
            if (!permissions.MayRead(batch[condition.Key]))
            {
                return $"read {Describe(batch[condition.Key])}";
            }
        }

        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            if (Check(batch[operation.Key], isWrite: operation.Kind != OperationKind.Get, permissions) is { } action)
            {
                return action;
            }
        }

        if (CheckDecision(command, batch, permissions) is { } decided)
        {
            return decided;
        }

        // A commit or abort only resolves intents, which were permitted when they were written.
        bool deletes = command.Phase is TransactionPhase.Execute or TransactionPhase.Prepare;
        foreach ((Range key, _) in command.StepKeys)
        {
            if (Check(batch[key], deletes, permissions) is { } action)
            {
                return action;
            }
        }

        return null;
    }

    /// <summary>A decision names the keys that its transaction has locked, so the token has to be able to read them.</summary>
    private static string? CheckDecision(ParsedCommand command, ReadOnlySpan<byte> batch, Permissions permissions)
    {
        foreach ((Range key, _) in command.DecidedKeys)
        {
            if (!permissions.MayRead(batch[key]))
            {
                return $"read {Describe(batch[key])}";
            }
        }

        // The two-phase commit writes its decision as the value of the transaction's record.
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            foreach (KeyRevision locked in ReservedRecords.DecisionIn(operation, batch)?.Keys ?? [])
            {
                if (!permissions.MayRead(locked.Key.Span))
                {
                    return $"read {Describe(locked.Key.Span)}";
                }
            }
        }

        return null;
    }

    private static string? Check(ReadOnlySpan<byte> key, bool isWrite, Permissions permissions) =>
        (isWrite ? permissions.MayWrite(key) : permissions.MayRead(key)) ? null : $"{(isWrite ? "write" : "read")} {Describe(key)}";

    /// <summary>The topic makes the group record changes, also of other keys. Only those in the ranges are returned.</summary>
    private static Violation? Check(ChangeQuery query, KeyRanges readable)
    {
        foreach ((ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) in query.Ranges)
        {
            if (CheckRange("watch", from.Span, to.Span, readable) is { } action)
            {
                return new Violation(action);
            }
        }

        return readable.IsAll || (!query.Topic.IsEmpty && readable.HasAnyWith(query.Topic.Span))
            ? null
            : new Violation(query.Topic.IsEmpty ? "watch all keys" : $"watch the prefix {CommandRules.Show(query.Topic.Span)}");
    }

    private static string Describe(ReadOnlySpan<byte> key) =>
        SystemKeys.KindOf(key) switch
        {
            SystemKind.Lease => $"the lease {SystemKeys.LeaseOf(key):x16}, which {Violation.NotItsOwn}",
            SystemKind.Attachment =>
                $"the key {CommandRules.Show(SystemKeys.AttachedKey(key))} with the lease {SystemKeys.LeaseOf(key):x16}",
            SystemKind.Transaction => $"a transaction that {Violation.NotItsOwn}",
            SystemKind.Receipt => $"an idempotency key that {Violation.NotItsOwn}",
            _ => $"the key {CommandRules.Show(key)}",
        };
}
