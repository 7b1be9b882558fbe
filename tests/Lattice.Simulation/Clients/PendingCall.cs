using System.Globalization;

namespace Lattice.Simulation.Clients;

/// <summary>A client's call in flight, including its retries.</summary>
internal sealed class PendingCall(uint unit, CallKind kind, string label)
{
    /// <summary>The unit of slots that the call is about.</summary>
    public uint Unit { get; } = unit;

    /// <summary>The group that the call is sent to; 0: not chosen yet.</summary>
    public uint Group { get; set; }

    public CallKind Kind { get; } = kind;

    public string Label { get; } = label;

    public IReadOnlyList<Command> Commands { get; init; } = [];

    public IReadOnlyList<Query> Queries { get; init; } = [];

    /// <summary>Whether the commands belong to a session and can be retried.</summary>
    public bool Session { get; init; }

    /// <summary>Whether the client retries until it gets a result.</summary>
    public bool RetriesForever { get; init; }

    /// <summary>Whether the lane stops after this call.</summary>
    public bool Last { get; init; }

    public long Invoked { get; set; }

    public int Attempts { get; set; }

    /// <summary>The session in which the commands were sent to <see cref="Group"/>; 0: none yet.</summary>
    public UInt128 SessionId { get; set; }

    /// <summary>Whether the present attempt only asks for the index at which a new session begins.</summary>
    public bool OpensSession => Session && SessionId == 0;

    /// <summary>Whether an attempt ended without proof that it was not executed.</summary>
    public bool HasUnknownOutcome { get; set; }

    /// <summary>Describes one command of the batch.</summary>
    public string LabelOf(int command) => Describe(Label, Commands[command]);

    public static string Describe(string label, Command c)
    {
        string conditions = string.Join(
            ", ",
            c.Conditions.Select(o => string.Create(CultureInfo.InvariantCulture, $"{o.Kind} {o.Key} {o.Revision}{Short(o.Value)}"))
        );
        string operations = string.Join(", ", c.Operations.Select(o => $"{o.Kind} {o.Key} {Short(o.Value)}"));
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{label}/{c.Sequence} {(conditions.Length > 0 ? $"if {conditions}: " : "")}{operations}"
        );
    }

    public override string ToString()
    {
        IEnumerable<string> parts =
            Kind == CallKind.Write
                ? Enumerable.Range(0, Commands.Count).Select(LabelOf)
                : Queries.Select(q => q.To is null ? $"{Label} read {q.From}" : $"{Label} scan {q.From}..{q.To}");
        return string.Create(
            CultureInfo.InvariantCulture,
            $"unit {Unit} in group {Group}: {string.Join("; ", parts)} ({Attempts} attempts)"
        );
    }

    private static string Short(string value) => value.Length <= 40 ? value : value[..40] + "...";
}
