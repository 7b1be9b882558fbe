namespace Lattice.Node.Operations;

/// <summary>Progress and results of a step.</summary>
internal sealed class StepProgress(IDictionary<string, string> facts, Action<string, long, long> report)
{
    /// <summary>Reports the progress.</summary>
    /// <param name="detail">Condition that the step waits for, or its result.</param>
    /// <param name="done">Completed units of <paramref name="total"/>.</param>
    /// <param name="total">Total units; 0 if unknown.</param>
    public void Report(string detail, long done = 0, long total = 0) => report(detail, done, total);

    /// <summary>Returns a result of the operation; empty if it is not set.</summary>
    public string Fact(string name) => facts.TryGetValue(name, out string? value) ? value : "";

    /// <summary>Stores a result of the operation.</summary>
    public void SetFact(string name, string value) => facts[name] = value;
}
