using System.CommandLine;
using Lattice.Cli.Cluster;
using Lattice.Cli.Commands.Admin;

namespace Lattice.Cli.Commands;

internal static class LatticeCommand
{
    /// <summary>Creates the root command.</summary>
    public static RootCommand Create(Shell shell) =>
        new("Lattice: a replicated key-value store. This binary is both the server and the command line.")
        {
            StartCommand.Create(shell),
            StopCommand.Create(shell),
            StatusCommand.Create(shell),
            new Command("config", "Generates, checks and shows configuration files.")
            {
                ConfigGenerateCommand.Create(shell),
                ConfigValidateCommand.Create(shell),
                ConfigShowCommand.Create(shell),
            },
            GetCommand.Create(shell),
            PutCommand.Create(shell),
            DeleteCommand.Create(shell),
            CasCommand.Create(shell),
            TxnCommand.Create(shell),
            ScanCommand.Create(shell),
            CountCommand.Create(shell),
            WatchCommand.Create(shell),
            LockCommand.Create(shell),
            LeaseCommand.Create(shell),
            GrainsCommand.Create(shell),
            ApplicationsCommand.Create(shell),
            MirrorCommand.Create(shell),
            ImportCommand.Create(shell),
            EtcdCommand.Create(shell),
            AdminCommand.Create(shell),
            CertCommand.Create(shell),
            TokenCommand.Create(shell),
            UsageCommand.Create(shell),
            BackupCommand.Create(shell),
            ArchiveCommand.Create(shell),
            RestoreCommand.Create(shell),
            DevCommand.Create(shell),
            BenchmarkCommand.Create(shell),
            CompletionCommand.Create(shell),
            CommonOptions.TokenFile,
            CommonOptions.Endpoints,
        };
}
