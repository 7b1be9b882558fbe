using Lattice.Orleans.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Newtonsoft.Json;
using Orleans.Serialization;
using Orleans.Serialization.TypeSystem;
using Orleans.Storage;

namespace Lattice.Orleans.Serializers;

/// <summary>The silo's <see cref="ExactJson"/>, which replaces Orleans' JSON serializer unless the application chose that.</summary>
internal sealed class DefaultSerializer
{
    private readonly IGrainStorageSerializer? _ofOrleans;

    /// <param name="services">Services of the silo.</param>
    /// <param name="registrations">Show whether the application has registered a serializer.</param>
    public DefaultSerializer(IServiceProvider services, IServiceCollection registrations)
    {
        JsonSerializerSettings configured = services
            .GetRequiredService<IOptions<OrleansJsonSerializerOptions>>()
            .Value.JsonSerializerSettings;
        JsonSerializerSettings standard = OrleansJsonSerializerSettings.GetDefaultSerializerSettings(services);
        bool hasStandardFormat = FormatOf(configured).SequenceEqual(FormatOf(standard));
        if (!hasStandardFormat)
        {
            standard.Converters = configured.Converters;
        }

        JsonSerializerSettings settings = hasStandardFormat ? configured : standard;
        var shapes = new TypeShapes(
            settings,
            new TypeNames(settings.SerializationBinder!, services.GetRequiredService<TypeConverter>()),
            services.GetRequiredService<IOptions<DeclaredChanges>>().Value
        );
        Exact = new ExactJson(shapes, static (first, second) => StateComparison.Find(first, second) is null);
        ServiceDescriptor? registered = registrations.LastOrDefault(service =>
            !service.IsKeyedService && service.ServiceType == typeof(IGrainStorageSerializer)
        );
        if (hasStandardFormat && registered?.ImplementationType == typeof(JsonGrainStorageSerializer))
        {
            _ofOrleans = services.GetRequiredService<IGrainStorageSerializer>();
        }
    }

    public ExactJson Exact { get; }

    /// <summary>Whether a provider has this serializer only because it is Orleans' default.</summary>
    public bool Replaces(IGrainStorageSerializer serializer) => ReferenceEquals(serializer, _ofOrleans);

    /// <summary>An application that changes one of these has chosen its format. Converters apply to the exact format too.</summary>
    private static object?[] FormatOf(JsonSerializerSettings settings) =>
        [
            settings.ContractResolver?.GetType(),
            settings.SerializationBinder?.GetType(),
            settings.TypeNameHandling,
            settings.TypeNameAssemblyFormatHandling,
            settings.PreserveReferencesHandling,
            settings.MetadataPropertyHandling,
            settings.MissingMemberHandling,
            settings.ConstructorHandling,
            settings.DateFormatString,
            settings.DateTimeZoneHandling,
            settings.ReferenceLoopHandling,
            settings.Culture,
            settings.Error,
        ];
}
