using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.Loader;
using Lattice.Orleans.Journals;

namespace Lattice.Orleans.Tests;

/// <summary>A snapshot of a journal must not outlast the code that has computed it.</summary>
public sealed class TransitionCodeTests
{
    [Fact]
    public void A_change_of_an_assembly_that_the_grain_reaches_through_another_is_other_code()
    {
        byte[] rates = Compile("Rates");
        byte[] rules = Compile("Rules", uses: Load(rates));
        byte[] grains = Compile("Grains", uses: Load(rates, rules));

        string deployed = TransitionCode.Of([Load(rates, rules, grains)]);

        Assert.Equal(deployed, TransitionCode.Of([Load(rates, rules, grains)]));
        Assert.NotEqual(deployed, TransitionCode.Of([Load(Compile("Rates"), rules, grains)]));
    }

    [Fact]
    public void An_assembly_that_is_not_deployed_is_left_out()
    {
        Assembly grains = Load(Compile("Grains", uses: Load(Compile("Optional"))));

        Assert.Equal($"{grains.ManifestModule.ModuleVersionId}", TransitionCode.Of([grains]));
    }

    /// <summary>Each call returns another build of the assembly.</summary>
    private static byte[] Compile(string name, Assembly? uses = null)
    {
        var assembly = new PersistedAssemblyBuilder(new AssemblyName(name), typeof(object).Assembly);
        TypeBuilder type = assembly.DefineDynamicModule(name).DefineType(name, TypeAttributes.Public);
        type.DefineField("Used", uses?.GetType(uses.GetName().Name!) ?? typeof(int), FieldAttributes.Public);
        type.CreateType();
        using var image = new MemoryStream();
        assembly.Save(image);
        return image.ToArray();
    }

    /// <summary>Loads assemblies as one deployment, and returns the last.</summary>
    private static Assembly Load(params byte[][] images)
    {
        var deployment = new AssemblyLoadContext(name: null);
        return Array.ConvertAll(images, image => deployment.LoadFromStream(new MemoryStream(image)))[^1];
    }
}
