using System.Text;
using Lattice.Grains.Requests;

namespace Lattice.Simulation.Application;

/// <summary>A transaction of an application. Each of its puts writes the label as value.</summary>
internal sealed record Attempt(string Label, Command Command, long Invoked)
{
    /// <summary>Null if the call failed.</summary>
    public CommandResult? Result { get; set; }

    /// <summary>When the call returned; the maximum if its outcome is unknown.</summary>
    public long Returned { get; set; } = long.MaxValue;

    public IEnumerable<string> Written => Command.Operations.Where(o => o.Kind == OperationKind.Put).Select(o => Text(o.Key));

    /// <summary>The revisions that the result shows; 0 for a missing record.</summary>
    public IEnumerable<(string Key, ulong Revision)> Seen =>
        (Result?.Status == CommandStatus.Done ? Command.Operations.Select(o => o.Key) : Command.Conditions.Select(c => c.Key)).Zip(
            Result?.Records ?? [],
            (key, record) => (Text(key), record?.Revision ?? 0)
        );

    /// <summary>The revisions that the conditions require.</summary>
    public IEnumerable<(string Key, ulong Revision)> Required => Command.Conditions.Select(c => (Text(c.Key), c.Revision));

    private static string Text(ReadOnlyMemory<byte> key) => Encoding.UTF8.GetString(key.Span);
}
