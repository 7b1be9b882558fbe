namespace Lattice.Core.Startup;

/// <summary>Called again and again during the steps of a start that take longer with more data. An exception ends the start.</summary>
/// <param name="step">What the node does, as in "checks its state".</param>
/// <param name="bytes">What the step has read so far.</param>
public delegate void StartProgress(string step, long bytes);
