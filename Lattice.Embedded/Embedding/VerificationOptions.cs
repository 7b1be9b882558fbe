namespace Lattice.Silo.Embedding;

/// <summary><c>[verification]</c>: Checks of execution and data.</summary>
public sealed class VerificationOptions : OptionsSection
{
    internal VerificationOptions() { }

    /// <summary>
    /// <c>enabled</c>: Whether every write is executed a second time with a reference model, and the replicas compare their
    /// digests.
    /// </summary>
    public bool? Enabled { get; set; }

    /// <summary>
    /// <c>boot_check</c>: How much of the state is checked before the node serves requests. "limited": as much as two seconds allow.
    /// "full": all. "background": none. The scrub checks the rest.
    /// </summary>
    public string? BootCheck { get; set; }

    /// <summary>
    /// <c>on_divergence</c>: "halt": a diverged node does not start until an operator clears it. "rebuild": the node takes all data
    /// from an agreeing majority, while the application keeps running.
    /// </summary>
    public string? OnDivergence { get; set; }

    /// <summary>
    /// <c>scrub_mb_per_second</c>: Rate in MiB/s at which the background scrub reads and checks the node's data. 0: no scrub.
    /// </summary>
    public int? ScrubMbPerSecond { get; set; }

    /// <summary><c>allow_drills</c>: Whether 'lattice admin drill' may inject real faults that stop this node.</summary>
    public bool? AllowDrills { get; set; }

    /// <summary><c>redact_values</c>: Whether divergence reports omit values.</summary>
    public bool? RedactValues { get; set; }

    /// <summary><c>keep_divergence_mb</c>: Maximum size in MiB of the archived data of a cleared divergence.</summary>
    public int? KeepDivergenceMb { get; set; }
}
