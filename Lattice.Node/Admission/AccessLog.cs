using System.Diagnostics.Metrics;
using System.Net;
using Lattice.Core.Telemetry;
using Lattice.Node.Calls;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Admission;

/// <summary>Reason of a rejection. Used as a metric label, so the number of values is fixed.</summary>
public enum AccessReason
{
    TokenMissing,
    TokenUnknown,
    TokenRevoked,
    TokenExpired,
    RoleTooLow,
    OutsideGrant,
    Certificate,
    Secret,
    User,
    Protocol,
}

/// <summary>
/// Logs and counts rejected calls and connections. Every line contains the word "denied", which operators search for; no other
/// log line of a node does. After a burst, the log gets at most one line per second, with the number of omitted events.
/// </summary>
public sealed partial class AccessLog : IDisposable
{
    /// <summary>Operators filter their logs by it, so it does not follow the namespace.</summary>
    internal const string Category = "Lattice.Silo.Security.AccessLog";

    /// <summary>The categories of the log that report refusals: this one, and that of drills.</summary>
    public static readonly IReadOnlyList<string> CategoriesOfRefusals = [Category, typeof(FaultInjectionService).FullName!];

    // Large enough for all clients of a cluster that use an old token, but not for a flood.
    private const int Burst = 100;

    // A client controls the length of the name in an unsigned certificate.
    private const int LongestText = 500;

    private readonly Meter _meter = new(LatticeMeter.Name);
    private readonly Counter<long> _denied;
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private double _quota = Burst;
    private long _refilledAt;
    private long _leftOut;

    public AccessLog(TimeProvider time, ILoggerFactory loggers)
    {
        (_time, _logger) = (time, loggers.CreateLogger(Category));
        _refilledAt = time.GetTimestamp();
        _denied = _meter.CreateCounter<long>(
            "lattice_access_denied_total",
            description: "Calls and connections rejected by authentication or authorization."
        );
    }

    /// <summary>Logs and counts a rejected call.</summary>
    public void Call(AccessReason reason, string what, string who, string where, string why) => Note(reason, what, who, where, why);

    /// <summary>Logs and counts a rejected connection.</summary>
    public void Connection(AccessReason reason, string what, EndPoint? where, string why) =>
        Note(reason, what, "an unidentified peer", where?.ToString() ?? "an unknown address", why);

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    private void Note(AccessReason reason, string what, string who, string where, string why)
    {
        _denied.Add(1, new KeyValuePair<string, object?>("reason", NameOf(reason)));
        if (!TryConsumeQuota(out long before))
        {
            return;
        }

        if (before > 0)
        {
            LogLeftOut(before);
        }

        LogDenied(what, who, where, why.Length <= LongestText ? why : $"{why.AsSpan(0, LongestText)}…");
    }

    private bool TryConsumeQuota(out long before)
    {
        lock (_gate)
        {
            long now = _time.GetTimestamp();
            _quota = Math.Min(Burst, _quota + _time.GetElapsedTime(_refilledAt, now).TotalSeconds);
            _refilledAt = now;
            before = _leftOut;
            if (_quota < 1)
            {
                _leftOut++;
                return false;
            }

            _quota--;
            _leftOut = 0;
            return true;
        }
    }

    private static string NameOf(AccessReason reason) =>
        reason switch
        {
            AccessReason.TokenMissing => "token-missing",
            AccessReason.TokenUnknown => "token-unknown",
            AccessReason.TokenRevoked => "token-revoked",
            AccessReason.TokenExpired => "token-expired",
            AccessReason.RoleTooLow => "role-too-low",
            AccessReason.OutsideGrant => "outside-grant",
            AccessReason.Certificate => "certificate",
            AccessReason.Secret => "secret",
            AccessReason.User => "user",
            _ => "protocol",
        };

    [LoggerMessage(Level = LogLevel.Warning, Message = "Access denied: {What}, by {Who}, from {Where}: {Why}")]
    private partial void LogDenied(string what, string who, string where, string why);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Access denied {Count} more times, too often to log each event")]
    private partial void LogLeftOut(long count);
}
