namespace Lattice.Node.Operations;

/// <summary>Progress and results of a step.</summary>
internal sealed class StepProgress(IDictionary<string, string> facts, Action<string, long, long> report)
{
    /// <summary>Reports the progress.</summary>
    /// <param name="detail">Condition that the step waits for, or its result.</param>
    /// <param name="done">Completed units of <paramref name="total"/>.</param>
    /// <param name="total">Total units; 0 if unknown.</param>
    public void Report(string detail, long done = 0, long total = 0) => report(detail, done, total);

    /// <summary>Reports the nodes or groups that the step waits for. Returns true if there are none.</summary>
    public bool ReportWaiting<T>(string kind, T[] open, int total)
    {
        Report(open.Length == 0 ? "" : $"waiting for {kind} {string.Join(", ", open)}", total - open.Length, total);
        return open.Length == 0;
    }

    /// <summary>Returns a result of the operation; empty if it is not set.</summary>
    public string Fact(string name) => facts.TryGetValue(name, out string? value) ? value : "";

    /// <summary>Stores a result of the operation.</summary>
    public void SetFact(string name, string value) => facts[name] = value;
}
