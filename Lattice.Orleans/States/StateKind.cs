using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Providers;

namespace Lattice.Orleans.States;

/// <summary>The states of one name that the grains of one class have.</summary>
internal sealed record StateKind(string Storage, string Name, Type State, GrainType Grain, Type Class)
{
    public const string Requirements =
        "Such a class is not generic, and has a constructor parameter with [PersistentState], or derives from Grain<T>.";

    // The name that Orleans gives the state of a Grain<T>.
    private const string OfBaseClass = "state";

    public StateSet Set => new(Name, Grain);

    /// <summary>Finds the states of the silo's grain classes, except generic ones, in the order of their keys.</summary>
    public static StateKind[] FindAll(IServiceProvider services)
    {
        GrainTypeResolver types = services.GetRequiredService<GrainTypeResolver>();
        return
        [
            .. (
                from grain in services.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Classes
                where !grain.ContainsGenericParameters
                from state in StatesOf(grain)
                select new StateKind(StorageNamed(state.Storage), state.Name, state.Type, types.GetGrainType(grain), grain)
            )
                .Distinct()
                .OrderBy(kind => $"{kind}/", StringComparer.Ordinal),
        ];
    }

    public static string StorageNamed(string? declared) =>
        string.IsNullOrWhiteSpace(declared) ? ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME : declared;

    public override string ToString() => Set.ToString();

    /// <summary>Returns the states that a class declares. A storage of null is the default one.</summary>
    public static IEnumerable<(string? Storage, string Name, Type Type)> StatesOf(Type grain)
    {
        foreach (ParameterInfo parameter in grain.GetConstructors().SelectMany(constructor => constructor.GetParameters()))
        {
            if (
                parameter.GetCustomAttribute<PersistentStateAttribute>() is { } declared
                && parameter.ParameterType.GenericTypeArguments is [var type]
            )
            {
                yield return (declared.StorageName, declared.StateName ?? parameter.Name!, type);
            }
        }

        for (Type? above = grain.BaseType; above is not null; above = above.BaseType)
        {
            if (above.IsGenericType && above.GetGenericTypeDefinition() == typeof(Grain<>))
            {
                yield return (
                    grain.GetCustomAttribute<StorageProviderAttribute>()?.ProviderName,
                    OfBaseClass,
                    above.GenericTypeArguments[0]
                );
            }
        }
    }
}
