using System.Text.RegularExpressions;
using System.Xml.Linq;
using Lattice.Cluster.Tests.Harness;

namespace Lattice.Cluster.Tests;

/// <summary>Dependencies have one direction: Cli, Silo, Embedded, Grains, Node, Core.</summary>
public sealed class ArchitectureTests
{
    // The projects of this repository that each project may reference.
    private static readonly Dictionary<string, string[]> Allowed = new(StringComparer.Ordinal)
    {
        ["Lattice.Protocol"] = [],
        ["Lattice.Core"] = ["Lattice.Protocol"],
        ["Lattice.Archive"] = ["Lattice.Core"],
        ["Lattice.Archive.Buckets"] = ["Lattice.Archive"],
        ["Lattice.Node"] = ["Lattice.Archive", "Lattice.Client.Core"],
        ["Lattice.Protocol.Serializers"] = [],
        ["Lattice.Grains.Abstractions"] = ["Lattice.Protocol"],
        ["Lattice.Grains"] = ["Lattice.Node", "Lattice.Grains.Abstractions"],
        ["Lattice.Etcd"] = ["Lattice.Node"],
        ["Lattice.Embedded"] = ["Lattice.Client", "Lattice.Grains"],
        ["Lattice.Silo"] = ["Lattice.Embedded", "Lattice.Etcd"],
        ["Lattice.Client.Core"] = ["Lattice.Protocol"],
        ["Lattice.Client"] = ["Lattice.Client.Core", "Lattice.Grains.Abstractions"],
        ["Lattice.Orleans"] = ["Lattice.Client"],
        ["Lattice.Orleans.Journaling"] = ["Lattice.Orleans"],
        ["Lattice.Cli"] = ["Lattice.Silo", "Lattice.Client", "Lattice.Archive.Buckets"],
        ["Lattice.Aspire.Client"] = ["Lattice.Client"],
        ["Lattice.Aspire.Hosting"] = [],
        ["Lattice.AspNetCore"] = ["Lattice.Client"],
        ["Lattice.AppHost"] = ["Lattice.Aspire.Hosting"],
    };

    // The folders of each project, lowest first: each may use only those before it. Api and the root may use all of them.
    private static readonly Dictionary<string, string> Layers = new(StringComparer.Ordinal)
    {
        ["Lattice.Protocol"] = "Threading Requests Changes Transactions Calls Peers Streams Tls",
        ["Lattice.Core"] =
            "Disk Threading Telemetry Upgrade Wire Consensus Tracing Divergences Log Storage Commands State Snapshots Verification "
            + "Reports Catalog Replication Startup Histories Sharding Groups Maintenance Monitoring Hosting Investigation Replay",
        ["Lattice.Archive"] = "Targets Format Timelines Replay Backups",
        ["Lattice.Node"] =
            "Balancing Settings Hosting Peers Withdrawals Telemetry Routing Verifiers Status Operations Backup Archiving "
            + "Tokens Usage Calls Admission Shards Applications Divergences Standby LifeCycle",
        ["Lattice.Grains.Abstractions"] = "Access Connections",
        ["Lattice.Grains"] = "Placement",
        ["Lattice.Etcd"] = "Protos Mvcc Snapshots Storage Keys Sequencing Services Transport Hosting",
        ["Lattice.Embedded"] = "Configuration Connections Security Peers Requests Membership Hosting Embedding",
        ["Lattice.Silo"] =
            "Configuration Connections Security Membership Analysis Logging Records Status Page Monitoring Etcd HttpApi Hosting "
            + "Standby Server",
        ["Lattice.Client.Core"] = "Gateways Commits Groups Watches Recipes Coordination InMemory Applications GrainData Erasures",
        ["Lattice.Orleans"] =
            "Connections Json Layouts Classes Serializers Membership Directories Streams Reminders States Indexes Storage Journals "
            + "Transactions Moves Hosting",
        ["Lattice.Cli"] =
            "Output Cluster Configuration Certificates Operations Benchmark Applications Import Export Mirror Status Backup "
            + "Archives Dev Commands",
    };

    private static readonly TimeSpan RegexTimeout = TimeSpan.FromSeconds(10);

    public static TheoryData<string> Projects => [.. Allowed.Keys];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Folders_use_only_the_folders_below(string project)
    {
        string[] layers = Layers.GetValueOrDefault(project, "").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        SourceFile[] files =
        [
            .. Sources(project).Select(file => SourceFile.Read(project, file)).Where(file => file.Folder is not ("" or "Api")),
        ];

        Assert.Equal(layers.Order(), files.Select(file => file.Folder).Distinct().Order());
        IEnumerable<string> upwards =
            from file in files
            from other in files
            where Array.IndexOf(layers, other.Folder) > Array.IndexOf(layers, file.Folder)
            from type in file.UsesOf(other)
            select $"{file.Path} uses {type} of {other.Folder}";
        Assert.True(!upwards.Any(), string.Join('\n', upwards));
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void Outside_of_Api_a_namespace_is_the_project_and_the_folder(string project)
    {
        IEnumerable<string> misplaced =
            from file in Sources(project).Select(file => SourceFile.Read(project, file))
            where file.Folder != "Api" && file.Namespace.Length > 0
            where file.Namespace != Path.GetDirectoryName(file.Path)!.Replace(Path.DirectorySeparatorChar, '.')
            select $"{file.Path} has the namespace {file.Namespace}";

        Assert.Empty(misplaced);
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void Api_has_only_public_types(string project) =>
        Assert.DoesNotContain(Sources(project).Where(file => SourceFile.Read(project, file).Folder == "Api"), file =>
            File.ReadLines(file).Any(line => line.StartsWith("internal ", StringComparison.Ordinal))
        );

    /// <summary>Their home is Lattice.Client.Core/Applications, which these projects cannot reference.</summary>
    [Theory]
    [InlineData("Lattice.Protocol")]
    [InlineData("Lattice.Core")]
    [InlineData("Lattice.Archive")]
    public void The_lower_projects_know_no_key_or_record_of_the_Orleans_providers(string project)
    {
        const string Home = "Lattice.Client.Core";
        string[] types =
        [
            .. Sources(Home)
                .Select(file => SourceFile.Read(Home, file))
                .Where(file => file.Folder == "Applications")
                .SelectMany(file => file.Types),
        ];
        string[] keys = ["/members/", "/layout\"u8", "/silos/", "/streams/", "/states/", "PubSubRendezvous"];

        Assert.Contains("ProviderRecords", types);
        Assert.DoesNotContain(Sources(project), file =>
            Array.Exists(keys, key => File.ReadAllText(file).Contains(key, StringComparison.Ordinal))
        );
    }

    [Fact]
    public void Lines_fit_the_screen()
    {
        string[] roots = ["tests", "bench", "samples", .. Allowed.Keys];
        string[] longLines =
        [
            .. roots
                .SelectMany(Sources)
                .SelectMany(f => File.ReadLines(f).Select((line, i) => (Place: $"{f}:{i + 1}", line.Length)))
                .Where(line => line.Length > 140)
                .Select(line => line.Place),
        ];

        Assert.Empty(longLines);
    }

    [Fact]
    public void Projects_reference_only_the_allowed_projects()
    {
        foreach ((string project, string[] allowed) in Allowed)
        {
            XDocument file = XDocument.Load(Path.Combine(Repository.Root, project, $"{project}.csproj"));

            // A reference without the output assembly only sets the build order.
            IEnumerable<string> references = file.Descendants("ProjectReference")
                .Where(r => (string?)r.Attribute("ReferenceOutputAssembly") != "false")
                .Select(r => Path.GetFileNameWithoutExtension(((string)r.Attribute("Include")!).Replace('\\', '/')));

            Assert.Empty(references.Except(allowed).Select(r => $"{project} references {r}"));
        }
    }

    [Fact]
    public void Every_top_level_project_has_allowed_references()
    {
        IEnumerable<string> found = Directory
            .GetDirectories(Repository.Root, "Lattice*")
            .SelectMany(d => Directory.GetFiles(d, "*.csproj"))
            .Select(Path.GetFileNameWithoutExtension)!;

        Assert.Empty(found.Except(Allowed.Keys));
    }

    [Theory]
    [InlineData("Lattice.Core")]
    [InlineData("Lattice.Protocol")]
    public void Core_and_protocol_reference_neither_Orleans_nor_a_host(string project)
    {
        string[] forbidden = ["Orleans", "AspNetCore", "Hosting", "Sqlite", "Npgsql", "Tomlyn", "Spectre", "CommandLine"];
        XDocument file = XDocument.Load(Path.Combine(Repository.Root, project, $"{project}.csproj"));
        IEnumerable<string> packages = file.Descendants("PackageReference")
            .Concat(file.Descendants("FrameworkReference"))
            .Select(r => (string)r.Attribute("Include")!)
            .Except(["Microsoft.Orleans.Serialization.Abstractions"]); // Only attributes.

        Assert.DoesNotContain(packages, p => forbidden.Any(f => p.Contains(f, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("Lattice.Protocol")]
    [InlineData("Lattice.Core")]
    [InlineData("Lattice.Node")]
    [InlineData("Lattice.Client.Core")]
    public void Of_Orleans_these_projects_get_only_the_attributes_even_indirectly(string project)
    {
        string packages = File.ReadAllText(Path.Combine(Repository.Root, project, "packages.lock.json"));

        Assert.Equal(
            ["Microsoft.Orleans.Serialization.Abstractions"],
            Regex
                .Matches(packages, @"Microsoft\.(Orleans|AspNetCore)[\w.]*", RegexOptions.ExplicitCapture, RegexTimeout)
                .Select(m => m.Value)
                .Distinct()
        );
    }

    [Theory]
    [InlineData("DateTime.UtcNow")]
    [InlineData("DateTime.Now")]
    [InlineData("DateTimeOffset.UtcNow")]
    [InlineData("Random.Shared")]
    [InlineData("Guid.NewGuid")]
    [InlineData("Task.Run")]
    [InlineData("Stopwatch.")]
    [InlineData("Environment.TickCount")]
    public void The_core_takes_time_and_randomness_from_its_caller(string forbidden)
    {
        Assert.DoesNotContain(Sources("Lattice.Core"), f =>
            File.ReadLines(f)
                .Any(line =>
                    line.Contains(forbidden, StringComparison.Ordinal) && !line.TrimStart().StartsWith("//", StringComparison.Ordinal)
                )
        );
    }

    /// <summary>An analyzer forbids the methods of .NET that sync, but it cannot see a new import of a system call.</summary>
    [Theory]
    [InlineData("\"fsync\"")]
    [InlineData("\"fdatasync\"")]
    [InlineData("FlushFileBuffers")]
    public void Only_one_class_imports_the_system_calls_that_sync(string call)
    {
        IEnumerable<string> importers = Directory
            .GetDirectories(Repository.Root, "Lattice.*")
            .SelectMany(Repository.SourcesIn)
            .Where(file => File.ReadAllText(file).Contains(call, StringComparison.Ordinal));

        Assert.Equal("DiskSync.cs", Path.GetFileName(Assert.Single(importers)));
    }

    private static IEnumerable<string> Sources(string project) => Repository.SourcesIn(Path.Combine(Repository.Root, project));
}
