namespace Lattice.Embedded.Hosting;

/// <summary>Exit codes of a process with a node: <c>lattice start</c>, or an application.</summary>
internal static class ExitCodes
{
    public const int Stopped = 0;

    public const int CannotStart = 1;

    /// <summary>The node's data is wrong, damaged or of another history, so a restart does not help.</summary>
    public const int UnusableData = 65;

    public const int Failed = 70;
}
