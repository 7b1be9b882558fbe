using System.Reflection;
using System.Runtime.Loader;

namespace Lattice.Orleans.Journals;

/// <summary>Identifies the code that may apply the events of a journal. Any change of an assembly gives its module another id.</summary>
internal static class TransitionCode
{
    /// <summary>Describes some assemblies, and all that they refer to directly or through others.</summary>
    public static string Of(IEnumerable<Assembly> roots)
    {
        HashSet<Assembly> found = [.. roots.Where(root => !IsOfPlatform(root.GetName()))];
        var unread = new Queue<Assembly>(found);
        while (unread.TryDequeue(out Assembly? next))
        {
            foreach (Assembly referenced in ReferencesOf(next))
            {
                if (found.Add(referenced))
                {
                    unread.Enqueue(referenced);
                }
            }
        }

        return string.Join(' ', found.Select(assembly => assembly.ManifestModule.ModuleVersionId).Order());
    }

    private static IEnumerable<Assembly> ReferencesOf(Assembly assembly)
    {
        AssemblyLoadContext context = AssemblyLoadContext.GetLoadContext(assembly)!;
        return assembly.GetReferencedAssemblies().Where(name => !IsOfPlatform(name)).Select(name => Load(context, name)).OfType<Assembly>();
    }

    // Silos with different patches of .NET have to use each other's snapshots.
    private static bool IsOfPlatform(AssemblyName name) =>
        name.Name!.Split('.')[0] is "System" or "Microsoft" or "netstandard" or "mscorlib";

    /// <summary>Returns null for an optional assembly that is not deployed. Its code cannot run either.</summary>
    private static Assembly? Load(AssemblyLoadContext context, AssemblyName name)
    {
        try
        {
            return context.LoadFromAssemblyName(name);
        }
        catch (Exception e) when (e is FileNotFoundException or FileLoadException or BadImageFormatException)
        {
            return null;
        }
    }
}
