using System.Text.RegularExpressions;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>A reader follows <c>docs/tutorial.md</c> with the packages, in a folder outside the checkout.</summary>
[Full(Part.Packages)]
public sealed partial class TutorialTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly PackageUser _user = new();
    private readonly string _address = $"127.0.0.1:{Ports.Free()}";
    private readonly int _siloPort = Ports.Free();
    private readonly Dictionary<string, string> _files = new(StringComparer.Ordinal);
    private LongProcess? _shop;

    private string Project => _user.Folder("Shop");

    public void Dispose()
    {
        _shop?.Dispose();
        _user.Dispose();
    }

    [Fact]
    public void Every_step_prints_what_the_page_shows_and_the_last_one_gives_the_sample()
    {
        string tool = _user.InstallTool("LatticeKv.Tool", "lattice");
        using LongProcess cluster = _user.Start(tool, "dev");
        string gateways = WaitForGateways(cluster);
        string page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "tutorial.md"));

        foreach (Match block in CodeBlock().Matches(page))
        {
            (string before, string code) = (block.Groups["before"].Value, block.Groups["code"].Value);
            if (code.StartsWith("dotnet new", StringComparison.Ordinal))
            {
                Shell(tool, code).AssertSucceeded();
            }
            else if (code.StartsWith("dotnet add", StringComparison.Ordinal))
            {
                Shell(tool, $"cd '{Project}'; CHECKOUT='{Repository.Root}'\n{code}").AssertSucceeded();
            }
            else if (FileName().Match(before) is { Success: true } file)
            {
                StopShop();
                _files[file.Groups["name"].Value] = code;
            }
            else if (block.Groups["language"].Value == "console")
            {
                if (before.Contains("pkill -9", StringComparison.Ordinal))
                {
                    _shop!.Kill();
                    StopShop();
                }

                _shop ??= StartShop(gateways);
                Type(tool, code);
            }
        }

        string sample = Path.Combine(Repository.Root, "samples", "Shop");
        Assert.All(Directory.GetFiles(sample, "*.cs"), file =>
            Assert.Equal(File.ReadAllText(file), File.ReadAllText(Path.Combine(Project, Path.GetFileName(file))))
        );
    }

    private static string WaitForGateways(LongProcess cluster)
    {
        string output = Eventually.Holds(() => cluster.Output, text => text.Contains("Healthy", StringComparison.Ordinal), Timeout);
        return Gateways().Match(output).Groups["list"].Value.Replace(" or ", ",", StringComparison.Ordinal);
    }

    private LongProcess StartShop(string gateways)
    {
        foreach ((string name, string code) in _files)
        {
            File.WriteAllText(Path.Combine(Project, name), code);
        }

        string output = Path.Combine(Project, "bin", "out");
        _user.Run("dotnet", "build", Project, "--output", output, "-warnaserror").AssertSucceeded();

        // 'dotnet run' would choose this environment too, in which the host validates all its services.
        LongProcess shop = _user.Start(
            Path.Combine(output, "Shop"),
            "--environment=Development",
            $"--contentRoot={Project}",
            $"--urls=http://{_address}",
            $"--ConnectionStrings:lattice={gateways}",
            $"--Orleans:Endpoints:SiloPort={_siloPort}"
        );
        _shop = shop;
        Eventually.Holds(() => shop.Output, text => text.Contains("Application started", StringComparison.Ordinal), Timeout);
        return shop;
    }

    private void StopShop()
    {
        _shop?.Dispose();
        _shop = null;
    }

    /// <summary>Runs the commands of a block. A change runs once. A read is repeated until it prints what the page shows.</summary>
    private void Type(string tool, string block)
    {
        foreach (Match step in Command().Matches(block))
        {
            string command = step.Groups["command"].Value.Replace("127.0.0.1:8080", _address, StringComparison.Ordinal);
            string shown = step.Groups["output"].Value.Trim();
            bool isChange = command.Contains("POST", StringComparison.Ordinal) || command.Contains(" stop ", StringComparison.Ordinal);
            if (isChange)
            {
                ProcessResult result = Shell(tool, command);
                Assert.True(result.ExitCode == 0 && IsShown(result.Output, shown), $"{command}\n{result}\n{_shop!.Output}");
            }
            else
            {
                Eventually.Holds(() => Shell(tool, command), result => IsShown(result.Output, shown), Timeout, () => command);
            }
        }
    }

    /// <summary>An ellipsis on the page stands for any text.</summary>
    private static bool IsShown(string output, string shown)
    {
        string pattern = string.Join(".*", shown.Split('…').Select(Regex.Escape));
        return Regex.IsMatch(output.Trim(), $"^{pattern}$", RegexOptions.Singleline, TimeSpan.FromSeconds(5));
    }

    private ProcessResult Shell(string tool, string commands) =>
        _user.Run("bash", "-ec", $"PATH={Path.GetDirectoryName(tool)}:$PATH\n{commands}");

    [GeneratedRegex(
        @"^(?<before>[^\n]*)\n\n```(?<language>\w+)\n(?<code>.*?)^```$",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 5000
    )]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"(Create|Replace) `(?<name>[\w.]+)`:$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 5000)]
    private static partial Regex FileName();

    [GeneratedRegex(
        @"^\$ (?<command>.*)\n(?<output>([^$].*\n)*)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 5000
    )]
    private static partial Regex Command();

    [GeneratedRegex(@"Applications connect to (?<list>.+)\.", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 5000)]
    private static partial Regex Gateways();
}
