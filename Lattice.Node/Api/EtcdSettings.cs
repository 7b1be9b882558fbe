using Lattice.Node.Settings;
using static Lattice.Node.Settings.SettingDefinition;

namespace Lattice.Silo.Configuration;

/// <summary><c>[etcd]</c></summary>
/// <param name="Address">host:port of the endpoint; empty: it is off.</param>
/// <param name="QuotaBytes">Maximum size of the key space with its history.</param>
/// <param name="KeepRevisions">Revisions that automatic compaction keeps; 0: all.</param>
/// <param name="RequestTimeout">Time for which a request waits for a leader and a majority.</param>
public sealed record EtcdSettings(string Address, long QuotaBytes, long KeepRevisions, TimeSpan RequestTimeout)
{
    private const int MinKeyBytes = 32;

    internal static EtcdSettings Off { get; } = new("", 1L << 30, 0, TimeSpan.FromSeconds(7));

    /// <summary>Age of the history that automatic compaction keeps; zero: it does not compact by age.</summary>
    public TimeSpan KeepTime { get; init; }

    public int MaxOperations { get; init; } = 128;

    public int MaxRequestKb { get; init; } = 1536;

    internal static IEnumerable<SettingDefinition> Schema =>
        [
            new(
                "etcd",
                "address",
                SettingKind.Address,
                (_, _) => "",
                "Address at which the node serves etcd's v3 API, for example \"127.0.0.1:2379\". Empty: the endpoint is off."
            )
            {
                MayBeEmpty = true,
            },
            Integer(
                "etcd",
                "quota_mb",
                Off.QuotaBytes >> 20,
                1,
                16_384,
                "Maximum size in MiB of etcd's keys with their history. Above it, puts are rejected. Nodes keep all of this data "
                    + "in memory; plan for three times this size."
            ),
            Integer(
                "etcd",
                "keep_revisions",
                0,
                0,
                1_000_000_000,
                "Number of recent revisions that automatic compaction keeps in the history of etcd's keys. 0: no limit by number. "
                    + "If keep_minutes is 0 too, the history grows until a client compacts it."
            ),
            Integer(
                    "etcd",
                    "keep_minutes",
                    0,
                    0,
                    1_000_000,
                    "Minutes of history that automatic compaction keeps. 0: no limit by age. If keep_revisions is set too, the limit "
                        + "that keeps more history applies."
                )
                .In("Etcd.KeepTime"),
            Integer(
                "etcd",
                "max_operations",
                Off.MaxOperations,
                1,
                10_000,
                "Maximum number of operations in an etcd transaction, like etcd's --max-txn-ops."
            ),
            Integer(
                "etcd",
                "max_request_kb",
                Off.MaxRequestKb,
                16,
                3072,
                "Maximum size of an etcd write request in KiB, like etcd's --max-request-bytes."
            ),
            Integer(
                "etcd",
                "request_timeout_seconds",
                (long)Off.RequestTimeout.TotalSeconds,
                1,
                600,
                "Seconds for which a request to the etcd endpoint waits for a leader and a majority."
            ),
        ];

    public void Check(LimitSettings limits, IEnumerable<string> otherAddresses, SettingNames names, Action<string, string> error)
    {
        if (Address.Length > 0 && otherAddresses.Contains(Address, HostPort.Comparer))
        {
            error("etcd.address", $"{Address} is already in use; every address must be unique.");
        }

        if (Address.Length > 0 && (limits.MaxKeyBytes < MinKeyBytes || limits.MaxTransactionOperations < 2))
        {
            error(
                "etcd.address",
                $"needs {names.Key("limits.max_key_bytes")} of at least {MinKeyBytes}, "
                    + $"and {names.Key("limits.max_transaction_operations")} of at least 2."
            );
        }
    }
}
