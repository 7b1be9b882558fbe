using Lattice.Node.Settings;
using static Lattice.Node.Settings.SettingDefinition;

namespace Lattice.Silo.Configuration;

/// <summary><c>[verification]</c></summary>
/// <param name="Enabled">Whether the reference model executes every write again, and replicas compare their digests.</param>
/// <param name="CheckStateAtBoot">Whether the state is checked before the node serves requests.</param>
/// <param name="ScrubBytesPerSecond">Rate of the background scrub; 0: no scrub.</param>
/// <param name="AllowDrills">Whether operators may inject faults.</param>
/// <param name="RedactValues">Whether divergence reports omit values.</param>
/// <param name="KeepDivergenceBytes">Maximum size of the archived log, snapshots and state of a cleared divergence.</param>
public sealed record VerificationSettings(
    bool Enabled,
    bool CheckStateAtBoot,
    long ScrubBytesPerSecond,
    bool AllowDrills,
    bool RedactValues,
    long KeepDivergenceBytes
)
{
    /// <summary>Whether the node clears a divergence by itself.</summary>
    public bool RebuildsOnDivergence { get; init; }

    /// <summary>Whether the check at the start ends after two seconds, and leaves the rest to the scrub.</summary>
    public bool LimitsBootCheck { get; init; }

    /// <summary>The key <c>boot_check</c>.</summary>
    internal string BootCheck
    {
        get =>
            !CheckStateAtBoot ? "background"
            : LimitsBootCheck ? "limited"
            : "full";
        init => (CheckStateAtBoot, LimitsBootCheck) = (value != "background", value == "limited");
    }

    internal static IEnumerable<SettingDefinition> Schema =>
        [
            Flag(
                "verification",
                "enabled",
                true,
                "Detect wrong data. Every write is executed a second time by an independent reference model before it is "
                    + "acknowledged. The replicas also compare digests (hashes) of their states, which may happen after the "
                    + "acknowledgement. false also switches off the check at the start and the scrub."
            ),
            Choice(
                "verification",
                "boot_check",
                [("limited", "limited"), ("full", "full"), ("background", "background")],
                "How much of its state a starting node checks before it serves requests. \"limited\": as much as two seconds "
                    + "allow, or all if the scrub is off. \"full\": all. \"background\": nothing. The scrub checks the rest while the "
                    + "node runs, and each read checks the record that it returns."
            ),
            Choice(
                    "verification",
                    "on_divergence",
                    [("halt", false), ("rebuild", true)],
                    "What a node does when it finds its state wrong. \"halt\": it stays down until you run 'lattice admin "
                        + "clear-divergence'. \"rebuild\": it moves its data to divergence/ and copies all data from the other nodes. It "
                        + "does that at most once a day, and only if a majority of the replicas agree with each other."
                )
                .In("Verification.RebuildsOnDivergence"),
            Integer(
                "verification",
                "scrub_mb_per_second",
                8,
                0,
                10_000,
                "Rate in MiB/s of the scrub, which reads and checks all data of the node in the background. The scrub reads "
                    + "faster if it would otherwise need more than six hours for the state. 0: no scrub."
            ),
            Flag(
                "verification",
                "allow_drills",
                false,
                "Allow 'lattice admin drill' to inject real faults that stop this node, for exercises on test clusters."
            ),
            Flag(
                "verification",
                "redact_values",
                true,
                "Omit values from divergence reports. The report's file always has the keys, and the lengths and hashes of the values."
            ),
            Integer(
                "verification",
                "keep_divergence_mb",
                4096,
                0,
                10_000_000,
                "Maximum size in MiB of the log, snapshot files and state that 'lattice admin clear-divergence' keeps in "
                    + "divergence/ for an investigation. The limit applies once the node is up to date again. Snapshot files are "
                    + "deleted first, then the oldest log segments, then the state. The report is always kept."
            ),
        ];
}
