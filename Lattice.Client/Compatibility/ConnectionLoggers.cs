using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lattice.Client.Compatibility;

/// <summary>
/// The application's loggers for a connection, without those of its host. The host would report each node that does not answer as
/// an error, "Hosting failed to start", although another node answers.
/// </summary>
internal sealed class ConnectionLoggers(ILoggerFactory application) : ILoggerFactory
{
    private const string Host = "Microsoft.Extensions.Hosting";

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) =>
        categoryName.StartsWith(Host, StringComparison.Ordinal) ? NullLogger.Instance : application.CreateLogger(categoryName);

    /// <inheritdoc/>
    public void AddProvider(ILoggerProvider provider) => application.AddProvider(provider);

    /// <summary>Does nothing: the factory belongs to the application.</summary>
    public void Dispose() { }
}
