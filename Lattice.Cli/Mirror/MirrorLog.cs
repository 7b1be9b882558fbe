using System.Diagnostics;
using System.Globalization;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Silo.Records;

namespace Lattice.Cli.Mirror;

/// <summary>Tells the operator and the cluster how the mirror is doing. Neither can delay its work.</summary>
internal sealed class MirrorLog(TextWriter output)
{
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private volatile Noted? _latest;
    private string? _problem;

    public void Write(string line) =>
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{DateTime.UtcNow:u} {line.ReplaceLineEndings(" ")}"));

    /// <summary>Writes why the mirror waits, unless that is the same as before.</summary>
    public void NoteWaiting(string problem)
    {
        if (problem != _problem)
        {
            Write(_problem = problem);
        }
    }

    public void Note(MirrorStatus status)
    {
        if (_problem is not null && !status.Heartbeat.Copying)
        {
            Write("This process writes the mirror.");
            _problem = null;
        }

        _latest = new Noted(status.Heartbeat, Stopwatch.GetTimestamp());
    }

    /// <summary>The status row does not change during a copy.</summary>
    public void NoteCopying() => _latest = new Noted(_latest!.Now, Stopwatch.GetTimestamp());

    public void NoteRepairs(ChangedRows repaired)
    {
        if (repaired.Count > 0)
        {
            Write(
                $"Rows that differed from the cluster, and were repaired: {repaired.Count}. "
                    + $"One has the key '{ByteText.Escape(repaired.Key)}'."
            );
        }
    }

    /// <summary>Writes the heartbeat while this process writes rows. Without it, the cluster's status shows a lag.</summary>
    public async Task ReportAsync(ILatticeClient client, string name, CancellationToken cancellation)
    {
        (Noted? reported, bool hasFailed) = (null, false);
        using var timer = new PeriodicTimer(CheckInterval);
        while (await timer.WaitForNextTickAsync(cancellation))
        {
            if (_latest is not { } latest || (reported is not null && !latest.IsWorthReporting(reported)))
            {
                continue;
            }

            try
            {
                reported = latest;
                await (latest.Now with { Name = name }).WriteAsync(client, cancellation);
                hasFailed = false;
            }
            catch (LatticeException e)
            {
                if (!hasFailed)
                {
                    Write(
                        $"The cluster's status does not show this mirror, because "
                            + $"its record in {MirrorHeartbeat.Folder}/ was not written. {e.Message}"
                    );
                }

                hasFailed = true;
            }
        }
    }

    private sealed record Noted(MirrorHeartbeat Heartbeat, long At)
    {
        public MirrorHeartbeat Now => Heartbeat.After(Stopwatch.GetElapsedTime(At));

        public bool IsWorthReporting(Noted reported) =>
            Stopwatch.GetElapsedTime(reported.At, At) > HeartbeatInterval || Heartbeat.Copying != reported.Heartbeat.Copying;
    }
}
