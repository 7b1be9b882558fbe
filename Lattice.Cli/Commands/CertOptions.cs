using System.CommandLine;
using System.Globalization;
using Lattice.Cli.Configuration;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Commands;

/// <summary>Arguments and options of the commands of <c>lattice cert</c>.</summary>
internal static class CertOptions
{
    public static Argument<string> Folder() =>
        new("FOLDER") { Description = "Folder with the authority, as 'lattice cert init' creates it" };

    public static Option<int> Days()
    {
        var days = new Option<int>("--days") { Description = "Days for which certificates are valid", DefaultValueFactory = _ => 365 };
        days.Validators.Add(result =>
        {
            if (
                result.Tokens is [var token]
                && !(int.TryParse(token.Value, CultureInfo.InvariantCulture, out int n) && n is >= 1 and <= 3600)
            )
            {
                result.AddError($"'--days {token.Value}' is invalid. Use a whole number from 1 to 3600.");
            }
        });
        return days;
    }

    public static Option<string[]> Aliases() =>
        RequireHostNames(
            new Option<string[]>("--alias")
            {
                Description = "A further name or address at which clients reach the nodes, such as a load balancer's. Can be repeated",
                HelpName = "HOST",
            }
        );

    public static TOption RequireHostNames<TOption>(TOption option)
        where TOption : Option
    {
        option.Validators.Add(result =>
        {
            foreach (var token in result.Tokens.Where(token => !IsHostName(token.Value)))
            {
                result.AddError($"'{option.Name} {token.Value}' is no host name. Use letters, digits, '-' and '.'.");
            }
        });
        return option;
    }

    /// <exception cref="CommandFailedException">The text is no node with a host that a certificate can name.</exception>
    public static PeerSettings ParsePeer(string text) =>
        PeerArgument.Parse(text) is { } peer && IsHostName(HostPort.Parse(peer.Address).Host)
            ? peer
            : throw new CommandFailedException(
                ExitCodes.Usage,
                $"'{text}' is not ID=HOST:PORT. Example: 1=node1:5001. Nothing was written."
            );

    private static bool IsHostName(string text) => Uri.CheckHostName(text) != UriHostNameType.Unknown && text.All(char.IsAscii);
}
