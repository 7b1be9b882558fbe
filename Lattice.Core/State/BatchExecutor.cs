using Lattice.Core.Commands;
using Lattice.Core.Upgrade;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;
using Lattice.Protocol;

namespace Lattice.Core.State;

/// <summary>Executes the write batches of entries, and each command of a session only once. Deterministic.</summary>
internal sealed class BatchExecutor(StateLimits limits, CommandExecutor commands, SessionTable sessions)
{
    private readonly ParsedCommand _command = new();
    private readonly WireWriter _results = commands.Results;

    // Those of the current entry. The outcome depends on them, never on the version of the binary.
    private EntryRules _rules;

    // Bytes of remembered results in the result of the current batch.
    private long _repeated;

    /// <summary>Executes an entry; returns the results of its batches.</summary>
    public ReadOnlyMemory<byte>[] Execute(EntryPayload entry, ulong index)
    {
        _rules = entry.Rules;
        commands.BeginEntry(entry);
        sessions.RemoveIdle(entry.SilentSince, commands.ClockMs);
        var results = new ReadOnlyMemory<byte>[entry.Batches.Count];
        for (int i = 0; i < results.Length; i++)
        {
            results[i] = Execute(entry.Batches[i].Span, index, i);
        }

        commands.EndEntry();
        return results;
    }

    /// <summary>Executes a write batch; returns its result.</summary>
    /// <param name="batch">The batch as the client sent it.</param>
    /// <param name="index">Index of the entry.</param>
    /// <param name="ordinal">Number of the batch in the entry.</param>
    private byte[] Execute(ReadOnlySpan<byte> batch, ulong index, int ordinal)
    {
        _repeated = 0;
        bool wellFormed = WriteBatchReader.TryOpen(batch, _command, out WriteBatchReader reader, out int count);
        if (reader.IsInternal && !_rules.HasSystemRecords)
        {
            // The release of this entry did not know the format of the batch.
            (wellFormed, count) = (false, 1);
        }

        commands.BeginBatch(wellFormed && reader.IsInternal);
        _results.U8(WriteBatch.Version);
        _results.U32((uint)count);
        if (!wellFormed)
        {
            RefuseAll(
                count,
                RefusalReason.Malformed,
                "The write batch is malformed, so none of its commands was executed. Check whether the client is newer than the cluster."
            );
        }
        else if (!reader.IsSupportedBy(_rules))
        {
            RefuseAll(
                count,
                RefusalReason.FeatureLevel,
                "The cluster's feature level is too low for this counter, lease or transaction. Nothing was done. "
                    + "Upgrade all nodes, then run 'lattice admin finalize-upgrade'."
            );
        }
        else if (reader.Client == UInt128.Zero)
        {
            for (int i = 0; i < count; i++)
            {
                reader.TryRead(_command);
                commands.Execute(_command, batch);
            }
        }
        else
        {
            ExecuteInSession(batch, ref reader, index, ordinal);
        }

        _command.Clear();
        return _results.ToArray();
    }

    private void ExecuteInSession(ReadOnlySpan<byte> batch, ref WriteBatchReader reader, ulong index, int ordinal)
    {
        if (sessions.MayBeRemoved(reader.Client, reader.Began))
        {
            RefuseAll(
                reader.Count,
                RefusalReason.SessionForgotten,
                $"This session may have expired: it began at entry {reader.Began}, and idle sessions last seen up "
                    + $"to entry {sessions.LastRemovedActivity} were removed. The command was not executed now, but may have been "
                    + "before. Begin a new session, and repeat only commands that were never sent."
            );
            return;
        }

        if (_rules.RejectsLostSessions && reader.Began >= index)
        {
            RefuseAll(
                reader.Count,
                RefusalReason.SessionForgotten,
                $"This session began at entry {reader.Began}, which the group has not reached: the cluster was "
                    + "restored from a backup since, or recovered without a majority. The later writes of the session "
                    + "are lost. Begin a new session."
            );
            return;
        }

        Session session = sessions.BeginBatch(reader.Client, reader.Lowest, index, ordinal, commands.ClockMs);
        for (int i = 0; i < reader.Count; i++)
        {
            reader.TryRead(_command);
            ulong sequence = _command.Sequence;
            if (sequence == 0)
            {
                commands.Execute(_command, batch);
            }
            else if (sequence < session.Lowest)
            {
                commands.Refuse(
                    RefusalReason.Forgotten,
                    $"The session no longer waits for sequences below {session.Lowest}, so it is unknown whether "
                        + $"sequence {sequence} was executed."
                );
            }
            else if (session.TryFind(sequence, out RememberedResult remembered))
            {
                WriteRemembered(sequence, remembered);
            }
            else if (!sessions.HasRoom(session))
            {
                commands.Refuse(
                    RefusalReason.TooManyOutstanding,
                    $"The session has {session.Outstanding} unacknowledged results of {session.Bytes} bytes; the "
                        + $"limits are {limits.MaxOutstandingPerSession} results and "
                        + $"{limits.MaxSessionResultBytes} bytes. Raise the lowest sequence "
                        + "that it waits for."
                );
            }
            else
            {
                int start = _results.Length;

                // A refused command changed nothing, so a retry may execute it, and may succeed.
                if (commands.Execute(_command, batch))
                {
                    sessions.Remember(session, sequence, _results.Written[start..]);
                }
            }
        }

        sessions.EndBatch(session);
    }

    /// <summary>Answers a retried command with its remembered result.</summary>
    private void WriteRemembered(ulong sequence, RememberedResult first)
    {
        if (_repeated + first.Length > limits.MaxRepeatedBytes)
        {
            commands.Refuse(
                RefusalReason.TransactionTooLarge,
                $"The batch requests the result of sequence {sequence} again, after {_repeated} bytes of remembered "
                    + "results. Request each result once."
            );
            return;
        }

        _repeated += first.Length;
        _results.Raw(sessions.Recall(first));
    }

    private void RefuseAll(int count, RefusalReason code, string message)
    {
        for (int i = 0; i < count; i++)
        {
            commands.Refuse(code, message);
        }
    }
}
