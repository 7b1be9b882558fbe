using System.CommandLine;
using Lattice.Cli.Cluster;
using Lattice.Cli.Configuration;
using Lattice.Node.Hosting;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;
using Lattice.Silo.Security;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice config generate N PATH</c>: writes a commented configuration file with all defaults.</summary>
internal static class ConfigGenerateCommand
{
    private static readonly SecuritySettings Insecure = new("", "", "", Tls: null, HttpSecurity.Plain) { AllowsInsecure = true };

    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the node");
        var path = new Argument<string>("PATH") { Description = "File to write" };
        var peers = new Option<string[]>("--peer")
        {
            Description =
                "A node of the cluster; repeat it for each. Default: the peers in another nodeK.toml of the folder, else "
                + "nodes 1 to 3 on 127.0.0.1:5001 to 5003",
            HelpName = "ID=HOST:PORT",
        };
        var membership = new Option<string?>("--membership")
        {
            Description =
                "Where membership is kept: lattice (the cluster itself), sqlite or postgresql[=CONNECTION]. "
                + $"{MembershipArgument.Variable} takes the same value, for connections with a password",
            HelpName = "PROVIDER",
        };
        var insecure = new Option<bool>("--insecure")
        {
            Description = "Use no credentials, and let every machine and user that reaches the node read, change and delete everything",
        };
        var force = new Option<bool>("--force") { Description = "Replace an existing file" };
        peers.Validators.Add(result =>
        {
            foreach (var token in result.Tokens.Where(t => PeerArgument.Parse(t.Value) is null))
            {
                result.AddError($"'--peer {token.Value}' is not ID=HOST:PORT. Example: --peer 1=10.0.1.11:5001.");
            }
        });
        membership.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && !MembershipArgument.IsValid(token.Value))
            {
                result.AddError($"'--membership {token.Value}' is unknown. Use lattice, sqlite or postgresql=CONNECTION.");
            }
        });
        var command = new Command(
            "generate",
            "Writes a commented configuration file with every key, which uses the credentials in its folder."
        )
        {
            node,
            path,
            peers,
            membership,
            insecure,
            force,
        };
        command.SetAction(parsed =>
        {
            PeerSettings[] given = [.. (parsed.GetValue(peers) ?? []).Select(p => PeerArgument.Parse(p)!)];
            var request = new Request(
                parsed.GetValue(node),
                parsed.GetRequiredValue(path),
                given,
                MembershipOf(parsed.GetValue(membership))
            )
            {
                IsInsecure = parsed.GetValue(insecure),
                MayReplace = parsed.GetValue(force),
            };
            return Run(shell, request);
        });
        return command;
    }

    private static MembershipSettings? MembershipOf(string? option)
    {
        if (option is not null || Environment.GetEnvironmentVariable(MembershipArgument.Variable) is not { Length: > 0 } given)
        {
            return MembershipArgument.Parse(option);
        }

        // The value is not printed, because it may contain a password.
        return MembershipArgument.IsValid(given)
            ? MembershipArgument.Parse(given)
            : throw new CommandFailedException(
                ExitCodes.Usage,
                $"{MembershipArgument.Variable} must be lattice, sqlite or postgresql=CONNECTION. Nothing was written."
            );
    }

    private static int Run(Shell shell, Request request)
    {
        (int node, string path, IReadOnlyList<PeerSettings> given, _) = request;
        if (given.Count > 0 && given.All(p => p.Id != node))
        {
            throw new CommandFailedException(
                ExitCodes.Usage,
                $"The --peer options have the nodes {string.Join(", ", given.Select(p => p.Id))}, but not node {node}. "
                    + $"Nothing was written. Add --peer {node}=HOST:PORT."
            );
        }

        string full = Path.GetFullPath(path);
        if (Path.GetDirectoryName(full) is not { } folder)
        {
            throw new CommandFailedException(
                ExitCodes.Usage,
                $"'{path}' is a folder. Give a file name, for example {Path.Combine(path, $"node{node}.toml")}."
            );
        }

        NodeSettings? model = FolderDefaults.FindModel(full, request.MayReplace, shell.Paths);
        IReadOnlyList<PeerSettings> peers = given.Count > 0 ? given : FolderDefaults.PeersOf(node, model);
        SecuritySettings? security = request.IsInsecure
            ? Insecure
            : HostCredentials.FindIn(folder) ?? FolderDefaults.SecurityOf(model, peers);
        string text = Generate(shell, request, peers, security);

        // 'lattice cert add-host' has written this file beside the host's credentials.
        if (security is { IsInsecure: false } && File.Exists(full) && File.ReadAllText(full) == text)
        {
            shell.Out.WriteLine($"{path} has this configuration for node {node} already. {Describe(peers)}");
            return ExitCodes.Success;
        }

        GeneratedFile.Write(path, text, request.MayReplace);
        shell.Out.WriteLine($"Wrote {path} for node {node}. {Describe(peers)}");
        if (security is not null)
        {
            shell.Out.WriteLine(security.IsInsecure ? Protection.InsecureNotice : $"Clients need a token ({security.TokensFile}).");
        }

        if (given.Count == 0 && peers.All(p => p.Address.StartsWith("127.", StringComparison.Ordinal)))
        {
            shell.Error.WriteLine(
                "All peers are on this machine by default. For several machines, give each node with --peer ID=HOST:PORT."
            );
        }

        return ExitCodes.Success;
    }

    /// <summary>Returns the text of a file with which the node can start.</summary>
    private static string Generate(Shell shell, Request request, IReadOnlyList<PeerSettings> peers, SecuritySettings? security)
    {
        Dictionary<string, object>? values = security is null ? null : HostCredentials.ValuesOf(security, request.Node, peers);
        string text = SettingsTemplate.Generate(request.Node, peers, request.Membership, shell.Paths, values);
        SettingsResult parsed = SettingsFile.Parse(text, request.Path, request.Node, shell.Paths);
        if (parsed.Settings is not { } settings)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                "The configuration would be invalid. Nothing was written. Correct --peer or --membership:\n"
                    + string.Join('\n', parsed.Errors)
            );
        }

        if (new StartCheck(settings).IsExposed)
        {
            string options = string.Join(' ', peers.Select(peer => $"--peer {peer.Id}={peer.Address}"));
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"""
                Other machines can reach node {request.Node}, so it needs tokens. The folder of {request.Path} has no credentials.
                Nothing was written.
                For a new cluster, this command creates the credentials and the configuration of all hosts:
                  lattice cert init lattice-setup {options}
                For a further host of a secured cluster, use 'lattice cert add-host'.
                To let every machine that reaches the node read, change and delete everything, add --insecure.
                """
            );
        }

        return text;
    }

    private static string Describe(IReadOnlyList<PeerSettings> peers) =>
        $"Nodes of the cluster: {string.Join(", ", peers.Select(p => $"{p.Id} at {p.Address}"))}.";

    private sealed record Request(int Node, string Path, IReadOnlyList<PeerSettings> Peers, MembershipSettings? Membership)
    {
        public bool IsInsecure { get; init; }

        public bool MayReplace { get; init; }
    }
}
