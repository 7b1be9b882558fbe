using System.CommandLine;
using System.Security.Cryptography.X509Certificates;
using Lattice.Cli.Certificates;
using Lattice.Cli.Cluster;
using Lattice.Cli.Configuration;
using Lattice.Grains.Access;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice cert</c>: keeps a cluster's certificates in a <see cref="SetupFolder"/>. It never contacts the cluster.</summary>
internal static class CertCommand
{
    public static Command Create(Shell shell) =>
        new("cert", "Sets up a cluster with TLS and tokens, and issues and renews its certificates.")
        {
            CertInitCommand.Create(shell),
            CreateClient(shell),
            CreateAddHost(shell),
            CreateRenew(shell),
            CreateAddAuthority(shell),
            CreateRemoveAuthority(shell),
        };

    private static Command CreateClient(Shell shell)
    {
        Argument<string> root = CertOptions.Folder();
        var name = new Argument<string>("NAME") { Description = "Name of the client, which becomes the common name of its certificate" };
        Option<int> days = CertOptions.Days();
        var command = new Command("client", "Issues the certificate of an application or an operator.") { root, name, days };
        command.SetAction(parsed =>
        {
            IssueClient(shell, new SetupFolder(parsed.GetRequiredValue(root)), parsed.GetRequiredValue(name), parsed.GetValue(days));
            return ExitCodes.Success;
        });
        return command;
    }

    private static Command CreateAddHost(Shell shell)
    {
        Argument<string> root = CertOptions.Folder();
        var peer = new Argument<string>("PEER") { Description = "The node on the new host, as ID=HOST:PORT" };
        Option<string[]> aliases = CertOptions.Aliases();
        Option<int> days = CertOptions.Days();
        var replace = new Option<bool>("--replace") { Description = "Give the host the id of an existing node" };
        var command = new Command("add-host", "Creates the files of a host that joins the cluster later.")
        {
            root,
            peer,
            aliases,
            days,
            replace,
        };
        command.SetAction(parsed =>
        {
            var folder = new SetupFolder(parsed.GetRequiredValue(root));
            PeerSettings node = CertOptions.ParsePeer(parsed.GetRequiredValue(peer));
            var setup = new ClusterSetup(folder, shell.Paths, parsed.GetValue(days), parsed.GetValue(aliases) ?? []);
            if (setup.AddHost(node, parsed.GetValue(replace)) is { } former)
            {
                shell.Out.WriteLine(
                    $"Node {node.Id} was at {former.Address}. Remove it from the cluster first, with 'lattice admin remove-node {node.Id}'."
                );
            }
            shell.Out.WriteLine(
                $"Created the files of node {node.Id}. Copy them, start the node, and add it with 'lattice admin add-node':"
            );
            CertInitCommand.PrintCopyCommands(shell, folder, [HostCredentials.HostOf(node)]);
            shell.Out.WriteLine($"Before the start, repeat in node{node.Id}.toml what you have set on the other nodes, such as [archive].");
            return ExitCodes.Success;
        });
        return command;
    }

    private static Command CreateRenew(Shell shell)
    {
        Argument<string> root = CertOptions.Folder();
        var names = new Argument<string[]>("NAME") { Description = "Hosts or clients whose certificates are renewed. Default: all" };
        Option<int> days = CertOptions.Days();
        var command = new Command("renew", "Replaces certificates and their keys by new ones with the same names.") { root, names, days };
        command.SetAction(parsed =>
        {
            Renew(shell, new SetupFolder(parsed.GetRequiredValue(root)), parsed.GetValue(names) ?? [], parsed.GetValue(days));
            return ExitCodes.Success;
        });
        return command;
    }

    private static Command CreateAddAuthority(Shell shell)
    {
        Argument<string> root = CertOptions.Folder();
        var command = new Command("add-authority", "Begins the rotation of the authority: a new one signs, and both are trusted.") { root };
        command.SetAction(parsed =>
        {
            var folder = new SetupFolder(parsed.GetRequiredValue(root));
            X509Certificate2Collection trusted = folder.ReadTrusted();
            using var added = Authority.Create(DateTimeOffset.UtcNow);
            folder.WriteAuthorities(added, trusted);
            shell.Out.WriteLine(
                $"Added '{added.Certificate.Subject}'. Copy {HostCredentials.AuthorityFile} to all hosts and clients. "
                    + "Only then run 'lattice cert renew': a node or client without that file rejects the new certificates."
            );
            return ExitCodes.Success;
        });
        return command;
    }

    private static Command CreateRemoveAuthority(Shell shell)
    {
        Argument<string> root = CertOptions.Folder();
        var command = new Command("remove-authority", "Ends the rotation of the authority: only the newest one is trusted.") { root };
        command.SetAction(parsed =>
        {
            RemoveFormerAuthorities(shell, new SetupFolder(parsed.GetRequiredValue(root)));
            return ExitCodes.Success;
        });
        return command;
    }

    private static void IssueClient(Shell shell, SetupFolder folder, string name, int days)
    {
        if (!TokenRecord.IsName(name) || name.Trim('.').Length == 0)
        {
            throw new CommandFailedException(
                ExitCodes.Usage,
                $"'{name}' is no name of a client. Use 1 to 64 letters, digits, '-', '_' and '.'. Nothing was written."
            );
        }

        using Authority authority = folder.ReadAuthority();
        string holder = Path.GetFullPath(folder.FolderOfClient(name));
        if (Directory.Exists(holder))
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"'{holder}' exists. 'lattice cert renew {folder.Root} {name}' replaces its certificate. Nothing was written."
            );
        }

        IssuedCertificate issued = authority.Issue(CertificateHolder.OfClient(name), DateTimeOffset.UtcNow, days);
        SetupFolder.CreateWhole(holder, draft => folder.WriteCertificate(draft, issued));
        shell.Out.WriteLine($"Created {holder}. An application passes its files as LatticeClientOptions.Tls, and commands with:");
        shell.Out.WriteLine($"  export {ClientCertificate.CertificateVariable}={Path.Combine(holder, HostCredentials.CertificateFile)}");
        shell.Out.WriteLine($"  export {ClientCertificate.KeyVariable}={Path.Combine(holder, HostCredentials.KeyFile)}");
        shell.Out.WriteLine($"  export {ClientCertificate.AuthorityVariable}={Path.Combine(holder, HostCredentials.AuthorityFile)}");
    }

    private static void Renew(Shell shell, SetupFolder folder, string[] names, int days)
    {
        using Authority authority = folder.ReadAuthority();
        (string Folder, CertificateHolder Holder)[] all = [.. folder.Holders.Select(holder => (holder, ReadHolder(holder)))];
        if (names.Except(all.Select(known => known.Holder.Name)).FirstOrDefault() is { } unknown)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"'{folder.Root}' has no certificate of '{unknown}', only of {string.Join(", ", all.Select(known => known.Holder.Name))}. "
                    + "Nothing was written."
            );
        }

        DateTimeOffset now = DateTimeOffset.UtcNow;
        foreach ((string path, CertificateHolder holder) in all.Where(known => names.Length == 0 || names.Contains(known.Holder.Name)))
        {
            folder.WriteCertificate(path, authority.Issue(holder, now, days));
            shell.Out.WriteLine(FormattableString.Invariant($"Renewed {path}, until {now.AddDays(days):yyyy-MM-dd}."));
        }

        shell.Out.WriteLine(
            $"Copy {HostCredentials.CertificateFile} and {HostCredentials.KeyFile} to their holders. Nodes need no restart."
        );
    }

    private static void RemoveFormerAuthorities(Shell shell, SetupFolder folder)
    {
        using Authority authority = folder.ReadAuthority();
        string[] outdated = [.. folder.Holders.Where(holder => !IsIssuedBy(authority, holder))];
        if (outdated.Length > 0)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"The certificates in {string.Join(", ", outdated)} would be rejected, because a former authority has signed them. "
                    + "Run 'lattice cert renew' and copy them to their holders first. Nothing was written."
            );
        }

        folder.WriteAuthorities(authority, others: []);
        shell.Out.WriteLine(
            $"Only '{authority.Certificate.Subject}' is left. "
                + $"When all hosts and clients have their renewed certificates, copy {HostCredentials.AuthorityFile} to them."
        );
    }

    private static CertificateHolder ReadHolder(string folder)
    {
        using X509Certificate2 certificate = SetupFolder.ReadCertificate(folder);
        return CertificateHolder.Of(certificate);
    }

    private static bool IsIssuedBy(Authority authority, string folder)
    {
        using X509Certificate2 certificate = SetupFolder.ReadCertificate(folder);
        return authority.HasIssued(certificate);
    }
}
