using System.Globalization;
using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>Applications outside the checkout use the packages from a folder.</summary>
[Full(Part.Packages)]
public sealed class PackageTests : IDisposable
{
    private const string Program = """
        using Lattice.Client;

        await using LatticeClient lattice = await LatticeClient.ConnectAsync(new() { Gateways = { args[0] } });
        ulong revision = await lattice.PutAsync("greeting", "hello");
        Console.WriteLine($"revision {revision}: {(await lattice.GetAsync("greeting"))?.Text}");
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RegexTimeout = TimeSpan.FromSeconds(5);

    private readonly PackageUser _user = new();

    public void Dispose() => _user.Dispose();

    [Fact]
    public void New_applications_store_records_and_grains_on_a_node_of_the_installed_tool() =>
        RunNode(gateway =>
        {
            WriteAndRead(gateway);
            StoreGrainState(gateway);
            KillFirstGrain(gateway);
        });

    [Fact]
    public void An_application_of_the_core_client_has_at_most_ten_packages_and_is_published_with_NativeAOT_without_a_warning()
    {
        string application = _user.NewApplication("native", Program, "LatticeKv.Client.Core");
        using var assets = JsonDocument.Parse(File.ReadAllText(Path.Combine(application, "obj", "project.assets.json")));
        Assert.InRange(assets.RootElement.GetProperty("libraries").GetPropertyCount(), 1, 10);

        // The compiler checks all code of the client, not only what this program calls.
        File.WriteAllText(
            Path.Combine(application, "Directory.Build.props"),
            """
            <Project>
              <PropertyGroup><PublishAot>true</PublishAot><TreatWarningsAsErrors>true</TreatWarningsAsErrors></PropertyGroup>
              <ItemGroup><TrimmerRootAssembly Include="Lattice.Client.Core;Lattice.Protocol" /></ItemGroup>
            </Project>
            """
        );
        ProcessResult published = _user.Run("dotnet", "publish", application, "--output", Path.Combine(application, "out"));

        published.AssertSucceeded();
        Assert.DoesNotContain("warning", published.Output, StringComparison.Ordinal);
        RunNode(gateway => Assert.Equal("revision 1: hello\n", _user.Run(Path.Combine(application, "out", "native"), gateway).Output));
    }

    [Fact]
    public void The_notices_name_the_libraries_in_the_binary_and_have_their_licenses()
    {
        Assert.True(File.Exists(LatticeBinary.Path));

        ProcessResult notices = ProcessResult.OfTool(
            Path.Combine(Repository.Root, "packaging/notices.sh"),
            RuntimeInformation.RuntimeIdentifier
        );

        notices.AssertSucceeded();
        Assert.Matches(@"(?s)\nMicrosoft\.Orleans\.Runtime .*\nNpgsql .*\nRocksDB .*===== Apache-2\.0.*===== MIT", notices.Output);
    }

    [Fact]
    public void A_build_in_another_folder_gives_the_same_assemblies()
    {
        Dictionary<string, byte[]> expected = AssembliesIn(PackageUser.Feed);

        Dictionary<string, byte[]> packed = AssembliesIn(_user.Pack(CopyCheckout()));

        Assert.NotEmpty(packed);
        Assert.Equal(expected.Keys.Order(), packed.Keys.Order());
        Assert.Empty(packed.Where(file => !file.Value.SequenceEqual(expected[file.Key])).Select(file => file.Key));
    }

    /// <summary>Installs the tool, and runs a cluster with it.</summary>
    private void RunNode(Action<string> use)
    {
        string tool = _user.InstallTool("LatticeKv.Tool", "lattice");
        string root = _user.Folder("cluster");
        using LongProcess dev = _user.Start(tool, "dev", "--nodes", "1", "--root", root);
        Eventually.Holds(() => dev.Output, output => output.Contains("Healthy", StringComparison.Ordinal), Timeout, () => dev.Output);
        use(
            Regex.Match(dev.Output, @"Applications connect to (?<at>\S+)\.", RegexOptions.ExplicitCapture, RegexTimeout).Groups["at"].Value
        );
    }

    private void WriteAndRead(string gateway)
    {
        string application = _user.NewApplication("client", Program, "LatticeKv.Client");

        Assert.Equal("revision 1: hello\n", RunApplication(application, gateway));
        string packages = File.ReadAllText(Path.Combine(application, "obj", "project.assets.json"));
        Assert.DoesNotContain("Meziantou", packages, StringComparison.Ordinal);
        Assert.DoesNotContain("Roslynator", packages, StringComparison.Ordinal);
    }

    private void StoreGrainState(string gateway)
    {
        string application = _user.NewSample("OrleansStorage", "LatticeKv.Orleans", "Microsoft.Orleans.Server");
        string program = Path.Combine(application, "Program.cs");
        File.WriteAllText(program, File.ReadAllText(program).Replace("127.0.0.1:30001", gateway, StringComparison.Ordinal));

        // Orleans logs warnings to the console, too.
        Assert.Contains("Alice's cart: milk\n", RunApplication(application), StringComparison.Ordinal);
        Assert.Contains("Alice's cart: milk, milk\n", RunApplication(application), StringComparison.Ordinal);
    }

    /// <summary>Kills the application of the page "First grain", and runs it again.</summary>
    private void KillFirstGrain(string gateway)
    {
        string page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "orleans", "first-grain.md"));
        Match program = Regex.Match(
            page,
            "```csharp\n(?<code>.*?)```",
            RegexOptions.Singleline | RegexOptions.ExplicitCapture,
            RegexTimeout
        );
        string application = _user.NewApplication(
            "Visits",
            Regex.Replace(program.Groups["code"].Value, @"127\.0\.0\.1:3000\d", gateway, RegexOptions.None, RegexTimeout),
            "LatticeKv.Orleans",
            "Microsoft.Orleans.Server"
        );
        string output = Path.Combine(application, "out");
        _user.Run("dotnet", "build", application, "--output", output).AssertSucceeded();

        int last = CountUntilKilled(Path.Combine(output, "Visits"))[^1];
        int next = CountUntilKilled(Path.Combine(output, "Visits"))[0];

        // The application may have been killed after a write, before it printed the number.
        Assert.InRange(next, last + 1, last + 2);
    }

    private int[] CountUntilKilled(string program)
    {
        using LongProcess counter = _user.Start(program);
        Eventually.Holds(() => Numbers(counter.Output), numbers => numbers.Length >= 3, Timeout, () => counter.Output);
        counter.Kill();
        return Numbers(counter.Output);

        static int[] Numbers(string output) =>
            [
                .. Regex
                    .Matches(output, @"Visits: (?<number>\d+)", RegexOptions.ExplicitCapture, RegexTimeout)
                    .Select(line => int.Parse(line.Groups["number"].Value, CultureInfo.InvariantCulture)),
            ];
    }

    private string RunApplication(string application, params string[] arguments)
    {
        ProcessResult result = _user.Run("dotnet", ["run", "--project", application, "--", .. arguments]);
        result.AssertSucceeded();
        return result.Output;
    }

    /// <summary>Copies the repository and the sources, with changes that are not committed.</summary>
    private string CopyCheckout()
    {
        const string Copy = """
            cd "$0" && git ls-files -z --cached --others --exclude-standard | tar -c --ignore-failed-read --null -T - .git | tar -x -C "$1"
            """;
        string folder = _user.Folder("checkout");
        ProcessResult.OfTool("bash", "-o", "pipefail", "-c", Copy, Repository.Root, folder).AssertSucceeded();
        return folder;
    }

    private static Dictionary<string, byte[]> AssembliesIn(string feed)
    {
        var found = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        foreach (string package in Directory.GetFiles(feed, "*.nupkg"))
        {
            using ZipArchive archive = ZipFile.OpenRead(package);
            foreach (ZipArchiveEntry entry in archive.Entries.Where(e => e.Name.EndsWith(".dll", StringComparison.Ordinal)))
            {
                using Stream content = entry.Open();
                using var bytes = new MemoryStream();
                content.CopyTo(bytes);
                found.Add($"{Path.GetFileName(package)}/{entry.FullName}", bytes.ToArray());
            }
        }

        return found;
    }
}
