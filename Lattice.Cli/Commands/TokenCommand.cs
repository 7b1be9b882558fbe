using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Cli.Cluster;
using Lattice.Cli.Output;
using Lattice.Grains.Access;
using Lattice.Node.Admission;

namespace Lattice.Cli.Commands;

/// <summary>
/// <c>lattice token create | update | rotate | list | revoke</c>: manages the access tokens of the cluster or of a local tokens file
/// (<see cref="TokenTarget"/>).
/// </summary>
internal static class TokenCommand
{
    public static Command Create(Shell shell) =>
        new("token", "Creates, changes, rotates, lists and revokes access tokens.")
        {
            CreateCreate(shell),
            CreateUpdate(shell),
            CreateRotate(shell),
            CreateList(shell),
            CreateRevoke(shell),
        };

    private static Command CreateCreate(Shell shell)
    {
        Argument<string> name = Name();
        Option<string?> expires = TokenExpiry.CreateOption(unlessGiven: "never");
        Option<string?> config = CommonOptions.Config();
        Option<string?> tokensFile = TokensFile();
        var command = new Command("create", "Creates a token and prints it once. All nodes accept it at once, without a restart.") { name };
        var permissions = new TokenOptions(command, isUpdate: false);
        Array.ForEach<Option>([expires, config, tokensFile], command.Options.Add);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                DateTimeOffset now = DateTimeOffset.UtcNow;
                DateTimeOffset? end = parsed.GetValue(expires) is { } given ? TokenExpiry.Parse(given, now) : null;
                string token = AccessToken.Create();
                TokenChange wanted = permissions.Read(parsed, parsed.GetRequiredValue(name));
                TokenRecord record = wanted.ApplyTo(
                    new TokenRecord(wanted.Name, LatticeRole.None, AccessToken.HashOf(token), now, end, null)
                );
                TokenTarget target = TokenTarget.Find(shell, parsed.GetValue(config), parsed.GetValue(tokensFile));
                TokenReply? reply = await target.AskAsync(
                    client => client.CreateTokenAsync(record, Shell.Operator, cancellation),
                    cancellation
                );
                if (reply is null)
                {
                    target.File.Add(record, now);
                }

                await PrintSecretAsync(shell, token, target, reply);
                await WarnAsync(shell, wanted, record);
                return ExitCodes.Success;
            }
        );
        return command;
    }

    private static Command CreateUpdate(Shell shell)
    {
        Argument<string> name = Name();
        Option<string?> config = CommonOptions.Config();
        Option<string?> tokensFile = TokensFile();
        var command = new Command("update", "Changes the permissions and quotas of a token, also for open connections and watches.")
        {
            name,
        };
        var permissions = new TokenOptions(command, isUpdate: true);
        Array.ForEach<Option>([config, tokensFile], command.Options.Add);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                TokenChange change = permissions.Read(parsed, parsed.GetRequiredValue(name));
                TokenTarget target = TokenTarget.FindForChange(shell, parsed.GetValue(config), parsed.GetValue(tokensFile));
                TokenReply? reply = await target.AskAsync(
                    client => client.UpdateTokenAsync(change, Shell.Operator, cancellation),
                    cancellation
                );
                if (reply is null)
                {
                    target.File.Update(change, DateTimeOffset.UtcNow);
                }

                string where = reply is null ? $"in {target.File.Path}. {CopyAdvice(target)}" : DescribeReach(reply);
                shell.Out.WriteLine($"The token '{change.Name}' is changed {where}");
                IEnumerable<TokenRecord> tokens = reply?.Tokens.Select(listed => listed.Token) ?? target.File.Read();
                await WarnAsync(shell, change, tokens.LastOrDefault(token => token.Name == change.Name));
                return ExitCodes.Success;
            }
        );
        return command;
    }

    private static Command CreateRotate(Shell shell)
    {
        Argument<string> name = Name();
        Option<string?> expires = TokenExpiry.CreateOption(unlessGiven: "after as long as the former secret was valid");
        var overlap = new Option<TimeSpan>("--keep-former")
        {
            Description = "How long the former secret stays valid, such as 1h or 7d; 0 ends it now. Default: 1d",
            HelpName = "TIME",
            CustomParser = result => DurationArgument.Parse(result, leastSeconds: 0, mostDays: 365),
        };
        Option<string?> config = CommonOptions.Config();
        Option<string?> tokensFile = TokensFile();
        var command = new Command("rotate", "Gives a token a new secret, and prints it once. It keeps its permissions, quotas and leases.")
        {
            name,
            overlap,
            expires,
            config,
            tokensFile,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                DateTimeOffset now = DateTimeOffset.UtcNow;
                string token = AccessToken.Create();
                var rotation = new TokenRotation(
                    parsed.GetRequiredValue(name),
                    AccessToken.HashOf(token),
                    parsed.GetResult(overlap) is null ? TimeSpan.FromDays(1) : parsed.GetValue(overlap),
                    parsed.GetValue(expires) is { } given ? TokenExpiry.Parse(given, now) : null
                );
                TokenTarget target = TokenTarget.FindForChange(shell, parsed.GetValue(config), parsed.GetValue(tokensFile));
                TokenReply? reply = await target.AskAsync(
                    client => client.RotateTokenAsync(rotation, Shell.Operator, cancellation),
                    cancellation
                );
                if (reply is null && target.FileReason.Length > 0)
                {
                    throw new CommandFailedException(
                        ExitCodes.Unavailable,
                        $"{target.FileReason} To rotate only the secret in this host's file, use --tokens-file {target.File.Path}. "
                            + "Nothing was changed."
                    );
                }

                IReadOnlyList<TokenRecord> entries = reply is null
                    ? target.File.Rotate(rotation, now)
                    : [.. reply.Tokens.Select(listed => listed.Token)];
                await PrintSecretAsync(shell, token, target, reply);
                shell.Error.WriteLine(DescribeEnds(successor: entries[0], former: entries.Skip(1)));
                if (reply is not null)
                {
                    await AdministratorSecrets.UpdateFileAsync(shell, target.LocalFile, rotation.Name, file =>
                        file.Merge([.. entries, .. rotation.Retire(file.Read(), now)])
                    );
                }
                return ExitCodes.Success;
            }
        );
        return command;
    }

    private static Command CreateList(Shell shell)
    {
        Option<string?> config = CommonOptions.Config();
        Option<string?> tokensFile = TokensFile();
        Option<bool> json = CommonOptions.Json();
        var command = new Command("list", "Lists the names, permissions and times of tokens. The tokens themselves are not stored.")
        {
            config,
            json,
            tokensFile,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                TokenTarget target = TokenTarget.Find(shell, parsed.GetValue(config), parsed.GetValue(tokensFile));
                TokenReply? reply = await target.AskAsync(client => client.TokensAsync(cancellation), cancellation);
                IReadOnlyList<ListedToken> tokens = TokensOutput.Latest(
                    reply?.Tokens ?? [.. target.File.Read().Select(t => new ListedToken(t, []))]
                );
                if (reply is null && target.FileReason.Length > 0)
                {
                    shell.Error.WriteLine($"{target.FileReason} These are the tokens in {target.File.Path}.");
                }

                DateTimeOffset now = DateTimeOffset.UtcNow;
                if (parsed.GetValue(json))
                {
                    shell.Out.WriteLine(JsonSerializer.Serialize(TokensOutput.Of(tokens, now), CliJson.Indented.TokensOutput));
                    return ExitCodes.Success;
                }

                foreach ((TokenRecord token, IReadOnlyList<int> nodes) in tokens.GroupBy(t => t.Token.Name).SelectMany(ofName => ofName))
                {
                    string end =
                        token.RevokedAt is { } revoked ? $"revoked {Day(revoked)}"
                        : token.ExpiresAt is { } expires ? $"{(expires <= now ? "expired" : "expires")} {Day(expires)}"
                        : "";
                    string only = nodes.Count > 0 ? $"only in the tokens file of node {string.Join(", ", nodes)}" : "";
                    bool isFormer =
                        token.ExpiresAt is not null && tokens.Any(t => t.Token.Name == token.Name && t.Token.CreatedAt > token.CreatedAt);
                    string[] parts =
                    [
                        $"{token.Name, -24} {TokensOutput.Word(token.Role), -6} created {Day(token.CreatedAt)}",
                        isFormer ? $"former secret, {end}" : end,
                        (token with { Role = LatticeRole.None }).DescribeOptions(),
                        only,
                    ];
                    shell.Out.WriteLine(string.Join("  ", parts.Where(p => p.Length > 0)));
                }

                return ExitCodes.Success;
            }
        );
        return command;
    }

    private static Command CreateRevoke(Shell shell)
    {
        Argument<string> name = Name();
        Option<string?> config = CommonOptions.Config();
        Option<string?> tokensFile = TokensFile();
        var command = new Command("revoke", "Revokes the tokens of a name. All nodes reject them at once, without a restart.")
        {
            name,
            config,
            tokensFile,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                string revoked = parsed.GetRequiredValue(name);
                TokenTarget target = TokenTarget.FindForChange(shell, parsed.GetValue(config), parsed.GetValue(tokensFile));
                TokenReply? reply = await target.AskAsync(
                    client => client.RevokeTokenAsync(revoked, Shell.Operator, cancellation),
                    cancellation
                );
                bool was = reply is null ? RevokeInFile(target, revoked) : reply.Outcome == TokenOutcome.Done;
                shell.Out.WriteLine(
                    !was ? $"The token '{revoked}' is already revoked."
                    : reply is null
                        ? $"The token '{revoked}' is revoked in {target.File.Path}. "
                            + $"{target.FileReason}{(target.FileReason.Length > 0 ? " " : "")}Nodes that use this file inform the "
                            + "others."
                    : $"The token '{revoked}' is revoked {DescribeReach(reply)}"
                );
                await AdministratorSecrets.UpdateFileAsync(shell, target.LocalFile, revoked, file =>
                    file.Revoke(revoked, DateTimeOffset.UtcNow)
                );
                return ExitCodes.Success;
            }
        );
        return command;
    }

    private static bool RevokeInFile(TokenTarget target, string name)
    {
        if (target.FileReason.Length > 0 && target.File.Read().All(token => token.Name != name))
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"{target.FileReason} The tokens file {target.File.Path} has no token '{name}'. If the cluster has it, it is still valid. "
                    + "Nothing was changed."
            );
        }

        return target.File.Revoke(name, DateTimeOffset.UtcNow);
    }

    private static async Task PrintSecretAsync(Shell shell, string token, TokenTarget target, TokenReply? reply)
    {
        string where = reply is null
            ? $"{target.File.Path} stores only its hash. {CopyAdvice(target)}"
            : $"the cluster stores only its hash. It is valid {DescribeReach(reply)}";
        try
        {
            await shell.Out.WriteLineAsync(token);
            await shell.Out.FlushAsync();
        }
        catch (IOException e)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"The new secret is valid, but could not be printed: {e.Message.TrimEnd('.')}. 'lattice token rotate' creates another one.",
                e
            );
        }
        await shell.Error.WriteLineAsync(
            $"Store it safely: it is shown only once, and {where} Commands read the token from {OperatorToken.Variable} or --token-file."
        );
    }

    private static async Task WarnAsync(Shell shell, TokenChange given, TokenRecord? result)
    {
        foreach (string warning in TokenWarnings.Of(given, result))
        {
            await shell.Error.WriteLineAsync($"lattice: warning: {warning}");
        }
    }

    /// <summary>Ends a sentence about a change with the nodes on which it holds.</summary>
    private static string DescribeReach(TokenReply reply) =>
        reply.UnconfirmedNodes switch
        {
            null => "in the cluster.",
            [] => "on all nodes.",
            var nodes => $"in the cluster, but node {string.Join(", ", nodes)} has not confirmed that. "
                + "A node goes on with the tokens that it knows until it reaches the others.",
        };

    private static string DescribeEnds(TokenRecord successor, IEnumerable<TokenRecord> former)
    {
        string ofSuccessor = successor.ExpiresAt is { } expiry ? $"expires on {Day(expiry)}" : "does not expire";
        string ofFormer = former.Max(token => token.ExpiresAt) is { } end ? $"ends on {Day(end)}" : "had expired";
        return $"The new secret {ofSuccessor}. The former one {ofFormer}.";
    }

    private static string CopyAdvice(TokenTarget target) =>
        $"{target.FileReason}{(target.FileReason.Length > 0 ? " " : "")}If the nodes run on several hosts, copy the file to each of them.";

    private static Argument<string> Name() => new("NAME") { Description = "Name of the token, for logs and the audit log" };

    private static Option<string?> TokensFile() =>
        new("--tokens-file") { Description = "Use this tokens file instead of the cluster", HelpName = "FILE" };

    private static string Day(DateTimeOffset moment) => moment.UtcDateTime.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture) + "Z";
}
