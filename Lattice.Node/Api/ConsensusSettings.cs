using Lattice.Node.Settings;
using static Lattice.Node.Settings.SettingDefinition;

namespace Lattice.Silo.Configuration;

/// <summary><c>[consensus]</c></summary>
/// <param name="MaxEntriesPerAppend">Maximum number of entries in one AppendEntries message.</param>
/// <param name="Heartbeat">Interval of the leader's heartbeats.</param>
/// <param name="ElectionTimeout">Minimum election timeout.</param>
/// <param name="LeaseReads">Whether leaders serve reads under a lease instead of by ReadIndex.</param>
public sealed record ConsensusSettings(int MaxEntriesPerAppend, TimeSpan Heartbeat, TimeSpan ElectionTimeout, bool LeaseReads)
{
    internal static IEnumerable<SettingDefinition> Schema =>
        [
            Integer("consensus", "max_entries_per_append", 100, 1, 10_000, "Maximum number of log entries in one AppendEntries message."),
            Integer(
                "consensus",
                "heartbeat_ms",
                50,
                5,
                10_000,
                "Interval of the leader's heartbeats in milliseconds. While a group is idle, the interval grows to up to eight "
                    + "times this value."
            ),
            Integer(
                "consensus",
                "election_timeout_ms",
                500,
                50,
                60_000,
                "Minimum election timeout in milliseconds. Each timeout is random, between this value and twice this value. Must "
                    + "be at least four times heartbeat_ms."
            ),
            Choice(
                    "consensus",
                    "read_mode",
                    [("read-index", false), ("lease", true)],
                    "How a leader makes sure that it still leads before it serves a read. \"read-index\": it asks a majority. "
                        + "\"lease\": it relies on a time lease and asks no other node, which is faster. \"lease\" is correct only if all "
                        + "clocks run at nearly the same rate and keep running while a machine is suspended."
                )
                .In("Consensus.LeaseReads"),
        ];
}
