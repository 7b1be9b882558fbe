using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Serialization.TypeSystem;

namespace Lattice.Orleans.Tests.Classes;

/// <summary>
/// Gives a silo one version of an application. The classes of one name in the namespaces <c>Version1</c> to <c>Version4</c> stand for one
/// class: the silo finds its own by any of these names, and has no other.
/// </summary>
internal static partial class VersionedSilos
{
    public const string Storage = "profiles";
    public const int Latest = 4;

    [GeneratedRegex(@"Classes\.Version\d", RegexOptions.NonBacktracking)]
    private static partial Regex Version { get; }

    /// <summary>Adds the classes of a version, without the lines that they need.</summary>
    public static ISiloBuilder WithClasses(this ISiloBuilder silo, int version)
    {
        string own = $"Classes.Version{version}";
        silo.Services.AddSingleton<TypeResolver>(new OwnVersion(own))
            .PostConfigure<GrainTypeOptions>(o => o.Classes.RemoveWhere(type => Version.Replace(type.FullName!, own) != type.FullName));
        silo.Services.Insert(0, ServiceDescriptor.Singleton<IGrainTypeProvider, SameGrainType>());
        return silo.AddLatticeGrainStorage(Storage);
    }

    public static ISiloBuilder WithVersion(this ISiloBuilder silo, int version) =>
        version switch
        {
            3 => silo.WithClasses(3)
                .ConfigureLatticeClass<Version3.Profile>(c => c.Renamed("Name", to: "FullName").Replaced("Fax", by: "Iban")),
            4 => silo.WithClasses(4)
                .ConfigureLatticeClass<Version4.Profile>(c => c.Renamed("Name", to: "FullName").Replaced("Fax", by: "Iban"))
                .ConfigureLatticeClass<Version4.Line>(c => c.Renamed("Count", to: "Quantity")),
            _ => silo.WithClasses(version),
        };

    public static GrainId IdOf(string grainClass, string key) => GrainId.Create($"versioned-{grainClass}", key);

    private sealed class OwnVersion(string own) : TypeResolver
    {
        private readonly CachedTypeResolver _orleans = new();

        public override Type ResolveType(string name) => _orleans.ResolveType(Version.Replace(name, own));

        public override bool TryResolveType(string name, out Type type) => _orleans.TryResolveType(Version.Replace(name, own), out type!);
    }

    private sealed class SameGrainType : IGrainTypeProvider
    {
        public bool TryGetGrainType(Type type, out GrainType grainType)
        {
            grainType = IdOf(type.Name, "any").Type;
            return Version.IsMatch(type.FullName!);
        }
    }
}
