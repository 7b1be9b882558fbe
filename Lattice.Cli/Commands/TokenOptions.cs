using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Lattice.Grains.Access;

namespace Lattice.Cli.Commands;

/// <summary>The options for permissions and quotas, of <c>lattice token create</c> and <c>update</c>.</summary>
internal sealed class TokenOptions
{
    private const string None = "none";

    private static readonly string[] Prefixes = ["K", "M", "G", "T"];

    private readonly Option<string?> _role = new("--role")
    {
        Description = "For all keys: read, write (includes read) or admin (includes both)",
    };

    private readonly Option<string[]> _allow = new("--allow")
    {
        Description = "Permits read:PREFIX or write:PREFIX (includes read). Can be repeated",
        HelpName = "GRANT",
    };

    private readonly Option<string[]> _remove = new("--remove")
    {
        Description = "Removes the grant of a prefix. Can be repeated",
        HelpName = "PREFIX",
    };

    private readonly Option<string?> _bytes = new("--quota-bytes")
    {
        Description = "Limit for the keys and values under the prefixes that it may write, such as 10GiB, or none",
        HelpName = "SIZE",
    };

    private readonly Option<string?> _requests = new("--quota-requests")
    {
        Description = "Limit for its requests a second, or none",
        HelpName = "NUMBER",
    };

    private readonly Option<string?> _certificate = new("--certificate")
    {
        Description = "Client certificates with this common name stand for the token; or none",
        HelpName = "NAME",
    };

    /// <summary>Adds the options to a command.</summary>
    public TokenOptions(Command command, bool isUpdate)
    {
        _role.AcceptOnlyFromAmong(isUpdate ? ["read", "write", "admin", None] : ["read", "write", "admin"]);
        Require(
            _allow,
            text => Grant.Parse(text) is not null,
            $"Use read:PREFIX or write:PREFIX, with a prefix of 1 to {Grant.MaxPrefixBytes} bytes"
        );
        Require(_bytes, text => ParseSize(text) is not null, "Use a size above 0, such as 500MB or 10GiB, or none");
        Require(_requests, text => ParseNumber(text) is not null, "Use a whole number above 0, or none");
        Option[] options = isUpdate
            ? [_role, _allow, _remove, _bytes, _requests, _certificate]
            : [_role, _allow, _bytes, _requests, _certificate];
        Array.ForEach(options, command.Options.Add);
        command.Validators.Add(result =>
        {
            if (!(isUpdate ? options : [_role, _allow]).Any(option => result.GetResult(option) is { Implicit: false }))
            {
                result.AddError(
                    isUpdate ? "Say what to change, such as --allow write:shop/." : "Option '--role' or '--allow' is required."
                );
            }
        });
    }

    public TokenChange Read(ParseResult parsed, string name) =>
        new(name)
        {
            Role = parsed.GetValue(_role) is { } role ? Enum.Parse<LatticeRole>(role, ignoreCase: true) : null,
            Allow = [.. (parsed.GetValue(_allow) ?? []).Select(text => Grant.Parse(text)!)],
            Remove = parsed.GetResult(_remove) is null ? null : parsed.GetValue(_remove),
            QuotaBytes = parsed.GetValue(_bytes) is { } bytes ? ParseSize(bytes) : null,
            QuotaRequests = parsed.GetValue(_requests) is { } requests ? ParseNumber(requests) : null,
            Certificate = parsed.GetValue(_certificate) is var certificate && certificate == None ? "" : certificate,
        };

    /// <summary>Returns 0 for "none", and null for an invalid text. KB is 1,000 bytes, and KiB 1,024.</summary>
    public static long? ParseSize(string text)
    {
        string number = text.TrimEnd([.. "BbIiKkMmGgTt"]);
        string unit = text[number.Length..].ToUpperInvariant();
        int power = Array.FindIndex(Prefixes, prefix => unit == $"{prefix}B" || unit == $"{prefix}IB") + 1;
        bool isNumber = double.TryParse(number.TrimEnd(), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double value);
        double bytes = value * Math.Pow(unit.Contains('I', StringComparison.Ordinal) ? 1024 : 1000, power);
        return text == None ? 0
            : isNumber && (power > 0 || unit is "" or "B") && bytes is >= 1 and < 1e18 ? (long)bytes
            : null;
    }

    private static long? ParseNumber(string text) =>
        text == None ? 0
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) && number > 0 ? number
        : null;

    private static void Require(Option option, Func<string, bool> isValid, string remedy) =>
        option.Validators.Add(result =>
        {
            foreach (Token token in result.Tokens.Where(token => !isValid(token.Value)))
            {
                result.AddError($"'{option.Name} {token.Value}' is invalid. {remedy}.");
            }
        });
}
