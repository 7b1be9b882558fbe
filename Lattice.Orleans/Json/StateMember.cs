using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace Lattice.Orleans.Json;

/// <summary>A field or property that holds a part of a state: it has <c>[Id]</c>, or is public and not computed.</summary>
/// <param name="Member">The field or property.</param>
/// <param name="Field">The field that has its value; null if the property has accessors of its own.</param>
/// <param name="HasId">Whether Orleans sends it in grain calls. The parameters of a record need no attribute for that.</param>
internal sealed record StateMember(MemberInfo Member, FieldInfo? Field, bool HasId)
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    // By name, because each serializer has its own attribute.
    private static readonly string[] Exclusions =
    [
        "JsonIgnoreAttribute",
        "IgnoreDataMemberAttribute",
        "IgnoreMemberAttribute",
        "NonSerializedAttribute",
    ];

    private static readonly ConcurrentDictionary<Type, StateMember[]> Members = new();
    private static readonly ConcurrentDictionary<Type, FieldInfo[]> UnstoredFields = new();
    private static readonly string? OrleansProduct = typeof(GrainId).Assembly.GetCustomAttribute<AssemblyProductAttribute>()?.Product;

    public Type Type => Member is PropertyInfo property ? property.PropertyType : Field!.FieldType;

    public bool HasSetter => Member is not PropertyInfo { SetMethod: null };

    public Func<object, object?> Getter { get; } = Field is null ? ((PropertyInfo)Member).GetValue : Field.GetValue;

    public Action<object, object?> Setter { get; } = Field is null ? ((PropertyInfo)Member).SetValue : Field.SetValue;

    /// <summary>Returns the members, those of base classes first. Of the types of .NET, only tuples and pairs have any.</summary>
    public static StateMember[] Of(Type type) => Members.GetOrAdd(type, Find);

    /// <summary>Returns the members that Orleans sends in grain calls, whatever the attributes of other serializers say.</summary>
    public static StateMember[] SentIn(Type type) =>
        IsPair(type) || type.IsAssignableTo(typeof(ITuple)) ? Of(type) : [.. DeclaredIn(type).Where(member => member.HasId)];

    /// <summary>Whether Orleans sends the parameters of the class in a section of their own, as it does for a record.</summary>
    public static bool SendsParameters(Type type) =>
        type.GetMethod("PrintMembers", Declared)?.IsDefined(typeof(CompilerGeneratedAttribute)) == true && !ExcludesParameters(type);

    public static IEnumerable<FieldInfo> AllFieldsOf(Type type) => WithBaseClasses(type).SelectMany(owner => owner.GetFields(Declared));

    public static IEnumerable<Type> WithBaseClasses(Type type) => type.BaseType is { } above ? WithBaseClasses(above).Append(type) : [type];

    public static bool IsOfDotNet(Type type) =>
        type.Namespace is "System" || type.Namespace?.StartsWith("System.", StringComparison.Ordinal) == true;

    /// <summary>Whether the type is neither of .NET nor of Orleans or Lattice.</summary>
    public static bool IsOfApplication(Type type) =>
        !IsOfDotNet(type)
        && !type.IsArray
        && type.Assembly != typeof(StateMember).Assembly
        && type.Assembly.GetCustomAttribute<AssemblyProductAttribute>()?.Product != OrleansProduct;

    /// <summary>Returns the fields of the application's classes that no member stores, unless they are marked or hold no data.</summary>
    public static FieldInfo[] UnstoredFieldsOf(Type type) => UnstoredFields.GetOrAdd(type, FindUnstored);

    public static bool IsPair(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(KeyValuePair<,>);

    /// <summary>
    /// Returns the number in its <c>[Id]</c>, or <c>p</c> and its position among the parameters of a record; null if it has neither.
    /// </summary>
    /// <param name="owner">The class of the object. Each of its base classes has numbers of its own.</param>
    public string? FindId(Type owner)
    {
        uint? number = (Member.GetCustomAttribute<IdAttribute>() ?? Field?.GetCustomAttribute<IdAttribute>())?.Id;
        string? id =
            number is not null ? $"{number}"
            : HasId && PositionOf(Member) is { } position ? $"p{position}"
            : null;

        // The number of levels keeps a class that is inserted between two others from getting the values of either.
        int levels = WithBaseClasses(owner).Count(level => !IsOfDotNet(level));
        int above = WithBaseClasses(owner).Count() - WithBaseClasses(Member.DeclaringType!).Count();
        return id is null || above == 0 ? id : $"{id}@{above}/{levels}";
    }

    private static StateMember[] Find(Type type)
    {
        if (IsPair(type) || type.IsAssignableTo(typeof(ITuple)))
        {
            return [.. AllFieldsOf(type).Select(field => new StateMember(field, field, HasId: false))];
        }

        return [.. DeclaredIn(type).Where(member => !member.IsExcluded())];
    }

    private static IEnumerable<StateMember> DeclaredIn(Type type) =>
        WithBaseClasses(type).Where(owner => !IsOfDotNet(owner)).SelectMany(owner => FieldsOf(owner).Concat(PropertiesOf(owner)));

    private static FieldInfo[] FindUnstored(Type type) =>
        [
            .. AllFieldsOf(type)
                .Where(field => IsOfApplication(field.DeclaringType!) && !Array.Exists(Of(type), member => member.Field == field))
                .Where(field => HoldsData(field.FieldType) && !IsMarked(field)),
        ];

    private static bool HoldsData(Type type) =>
        !type.IsAssignableTo(typeof(Delegate))
        && type != typeof(Lock)
        && !(type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Lazy<>));

    /// <summary>The mark may also stand at the property of the field: <c>Total</c> for <c>_total</c>.</summary>
    private static bool IsMarked(FieldInfo field) =>
        new StateMember(field, field, HasId: false).IsExcluded()
        || Array.Exists(field.DeclaringType!.GetProperties(Declared), property =>
            (field.Name == $"<{property.Name}>k__BackingField" || JsonMember.AreSimilar(field.Name, property.Name))
            && new StateMember(property, Field: null, HasId: false).IsExcluded()
        );

    private static IEnumerable<StateMember> FieldsOf(Type owner) =>
        from field in owner.GetFields(Declared)
        let hasId = field.IsDefined(typeof(IdAttribute))
        where (hasId || field.IsPublic) && !field.Name.EndsWith(">k__BackingField", StringComparison.Ordinal)
        select new StateMember(field, field, hasId);

    private static IEnumerable<StateMember> PropertiesOf(Type owner)
    {
        foreach (PropertyInfo property in owner.GetProperties(Declared))
        {
            if (property.GetMethod is not { IsAbstract: false } getter || property.GetIndexParameters().Length > 0)
            {
                continue;
            }

            FieldInfo? backing = owner.GetField($"<{property.Name}>k__BackingField", Declared);
            bool hasId = HasIdOf(property) || backing?.IsDefined(typeof(IdAttribute)) == true;
            bool isComputed = backing is null && property.SetMethod is null;
            if (!isComputed && (hasId || getter.IsPublic))
            {
                bool isPlain = property.SetMethod is null || getter.IsDefined(typeof(CompilerGeneratedAttribute));
                yield return new StateMember(property, isPlain ? backing : null, hasId);
            }
        }
    }

    private static bool HasIdOf(PropertyInfo property)
    {
        if (property.IsDefined(typeof(IdAttribute)))
        {
            return true;
        }

        Type owner = property.DeclaringType!;
        if (owner.GetCustomAttribute<GenerateSerializerAttribute>(inherit: false) is not { } generated)
        {
            return false;
        }

        bool isNumbered = generated.GenerateFieldIds == GenerateFieldIds.PublicProperties && property.GetMethod!.IsPublic;
        return isNumbered || (PositionOf(property) is not null && !ExcludesParameters(owner));
    }

    /// <summary>A record with parameters has a method <c>Deconstruct</c> with the same ones.</summary>
    private static int? PositionOf(MemberInfo member) =>
        member
            .DeclaringType!.GetMethods(Declared)
            .Where(method => method.Name == "Deconstruct" && method.IsDefined(typeof(CompilerGeneratedAttribute)))
            .SelectMany(method => method.GetParameters())
            .FirstOrDefault(parameter => parameter.Name == member.Name)
            ?.Position;

    /// <summary>The attribute's property is also false if it is not set, which includes the parameters of a record.</summary>
    private static bool ExcludesParameters(Type owner) =>
        owner
            .GetCustomAttributesData()
            .SelectMany(attribute => attribute.NamedArguments)
            .Any(argument =>
                argument is { MemberName: nameof(GenerateSerializerAttribute.IncludePrimaryConstructorParameters), TypedValue.Value: false }
            );

    private static bool Excludes(object attribute) =>
        attribute is JsonIgnoreAttribute ignore
            ? ignore.Condition == JsonIgnoreCondition.Always
            : Exclusions.Contains(attribute.GetType().Name);

    /// <summary>Whether the application has told a serializer to leave the member out.</summary>
    private bool IsExcluded() =>
        Member.GetCustomAttributes(inherit: true).Any(Excludes)
        || Field?.GetCustomAttributes(inherit: false).Any(Excludes) == true
        || Member.DeclaringType!.GetMethod($"ShouldSerialize{Member.Name}", Type.EmptyTypes) is not null;
}
