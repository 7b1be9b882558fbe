using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Connections;

/// <summary>
/// Collects what this silo has noticed about its classes that may cost data, but may also be intended. Each warning is logged once, and
/// stays in the silo's announcement, from which the cluster's reports and metrics take it. Thread-safe.
/// </summary>
internal sealed partial class SiloWarnings(ILogger<SiloWarnings> logger)
{
    private const int MaxWarnings = 50;
    private const int MaxAnnouncedLength = 600;

    private readonly Lock _gate = new();
    private readonly HashSet<string> _subjects = new(StringComparer.Ordinal);
    private volatile string[]? _texts;

    /// <summary>Null if there are none. It is the same object until a warning is added.</summary>
    public string[]? Texts => _texts;

    /// <param name="subject">Only the first warning about it counts.</param>
    /// <param name="text">What was noticed, and what to do.</param>
    /// <param name="level">Level of the log entry.</param>
    public void Add(string subject, string text, LogLevel level = LogLevel.Warning)
    {
        lock (_gate)
        {
            if (_subjects.Count > MaxWarnings || !_subjects.Add(subject))
            {
                return;
            }

            text = _subjects.Count > MaxWarnings ? $"The silo has more than {MaxWarnings} warnings, and reports no further ones" : text;
            _texts = [.. _texts ?? [], text.Length > MaxAnnouncedLength ? $"{text[..MaxAnnouncedLength]}…" : text];
        }

        Log(level, text);
    }

    /// <summary>Logs an error about one grain. Only the first of a subject stays in the announcement.</summary>
    public void AddOneOfMany(string subject, string text)
    {
        Log(LogLevel.Error, text);
        Add(subject, $"{text}. The silo's log names each such grain", LogLevel.Debug);
    }

    [LoggerMessage(Message = "{Warning}")]
    private partial void Log(LogLevel level, string warning);
}
