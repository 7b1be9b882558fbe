using System.Reflection;
using System.Runtime.CompilerServices;
using System.Xml.Linq;

namespace Lattice.Cluster.Tests;

/// <summary>
/// A project of the server offers those above it only the types of its file in the folder Surfaces. Before you add one, consider moving
/// the code that needs it, or a method on a type that is public already.
/// </summary>
public sealed class BorderTests
{
    private static readonly string[] ServerProjects = ["Core", "Archive", "Node", "Etcd", "Grains", "Silo"];

    public static TheoryData<string> Projects => [.. ServerProjects.Select(name => $"Lattice.{name}")];

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_project_of_the_server_grants_its_internals_only_to_tests_and_benchmarks(string project) =>
        Assert.Empty(GrantsToTheProduct(project));

    /// <summary>Its public types are a promise to applications, so it cannot offer a surface to the server that is built on it.</summary>
    [Fact]
    public void The_embedded_node_grants_its_internals_only_to_the_server_on_top_of_it() =>
        Assert.Equal(["Lattice.Silo"], GrantsToTheProduct("Lattice.Embedded"));

    [Theory]
    [MemberData(nameof(Projects))]
    public void The_public_types_of_a_project_are_those_of_its_list(string project)
    {
        string list = Path.Combine(Repository.Root, "tests", "Lattice.Cluster.Tests", "Surfaces", $"{project}.txt");
        HashSet<string> listed = [.. File.ReadLines(list)];
        HashSet<string> exported =
        [
            .. Assembly.Load(project).GetExportedTypes().Where(type => !type.IsNested && !IsGenerated(type)).Select(type => type.FullName!),
        ];

        Assert.Empty(exported.Except(listed).Select(type => $"{type} is public, but not in {list}"));
        Assert.Empty(listed.Except(exported).Select(type => $"{type} is in {list}, but not public"));
    }

    [Fact]
    public void No_project_compiles_the_files_of_another_except_the_generator_of_serializers()
    {
        IEnumerable<string> projects = Directory
            .GetDirectories(Repository.Root, "Lattice.*")
            .SelectMany(folder => Directory.GetFiles(folder, "*.csproj"))
            .Concat(Directory.GetFiles(Repository.Root, "Directory.Build.*"));

        IEnumerable<string> linking = projects.Where(project =>
            XDocument.Load(project).Descendants("Compile").Any(item => item.Attribute("Include") is not null)
        );

        Assert.Equal(["Lattice.Protocol.Serializers.csproj"], linking.Select(Path.GetFileName));
    }

    /// <summary>Reads the built assembly, so that it finds a grant in a source file too.</summary>
    private static IEnumerable<string> GrantsToTheProduct(string project) =>
        Assembly
            .Load(project)
            .GetCustomAttributes<InternalsVisibleToAttribute>()
            .Select(grant => grant.AssemblyName)
            .Where(name => !IsIn("tests", name) && !IsIn("bench", name));

    private static bool IsIn(string folder, string project) => Directory.Exists(Path.Combine(Repository.Root, folder, project));

    private static bool IsGenerated(Type type) => type.Namespace?.StartsWith("OrleansCodeGen", StringComparison.Ordinal) == true;
}
