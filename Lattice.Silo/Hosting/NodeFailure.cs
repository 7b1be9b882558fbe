using System.Collections.Frozen;
using Lattice.Core.Catalog;
using Lattice.Core.Disk;
using Lattice.Core.Histories;
using Lattice.Core.Log;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Upgrade;
using Lattice.Core.Wire;
using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Silo.Configuration;
using Lattice.Silo.Connections;
using Lattice.Silo.Membership;
using Microsoft.AspNetCore.Connections;

namespace Lattice.Silo.Hosting;

/// <summary>Translates an exception that ended the node into a message with a remedy. Exceptions without a translation are bugs.</summary>
internal static class NodeFailure
{
    /// <summary>Exceptions whose message contains the remedy.</summary>
    internal static readonly FrozenSet<Type> WithRemedy =
    [
        typeof(NodeStartException),
        typeof(NodeIdentityException),
        typeof(AbandonedHistoryException),
        typeof(DataDirectoryInUseException),
        typeof(LogCorruptException),
        typeof(LogVersionException),
        typeof(SnapshotCorruptException),
        typeof(MembershipDatabaseException),
        typeof(StateEngineException),
        typeof(StateFormatException),
        typeof(CatalogFormatException),
        typeof(FeatureLevelException),
        typeof(DiskFullException),
        typeof(DiskFailedException),
        typeof(TokenFileException),
        typeof(ClusterSecretException),
        typeof(TlsFilesException),
    ];

    /// <summary>Whether the node's data caused the failure, so that a restart does not help.</summary>
    public static bool IsDataFailure(Exception failure) =>
        failure switch
        {
            AggregateException all => all.Flatten().InnerExceptions.Any(IsDataFailure),
            _ => failure
                is LogCorruptException
                    or LogVersionException
                    or SnapshotCorruptException
                    or NodeIdentityException
                    or AbandonedHistoryException
                    or StateFormatException
                    or CatalogFormatException
                    or FeatureLevelException,
        };

    /// <summary>Returns the message; null if an operator cannot correct the cause.</summary>
    public static string? Explain(NodeSettings settings, Exception failure) =>
        failure switch
        {
            // The host combines the failures of several services.
            AggregateException all => all.Flatten()
                .InnerExceptions.Select(e => Explain(settings, e))
                .FirstOrDefault(reason => reason is not null),

            _ when WithRemedy.Contains(failure.GetType()) => failure.Message,
            AddressInUseException or { InnerException: AddressInUseException } =>
                $"Node {settings.Node} cannot listen: {failure.Message.TrimEnd('.')}. Another process took the address while "
                    + $"the node started ('{PortCheck.ListCommand}' shows it). "
                    + "Stop that process or choose another port in the files of all nodes.",
            UnauthorizedAccessException or IOException =>
                $"Node {settings.Node} could not use its files: {failure.Message.TrimEnd('.')}. Check that the volume with "
                    + $"{settings.Storage.DataDirectory} and the membership database works and has free space, and that the "
                    + "files belong to the user that runs the node.",
            _ => null,
        };
}
