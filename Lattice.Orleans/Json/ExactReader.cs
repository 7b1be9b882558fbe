using System.Runtime.CompilerServices;
using System.Text.Json;
using Lattice.Client.Core.GrainData;
using JsonSerializationException = Newtonsoft.Json.JsonSerializationException;

namespace Lattice.Orleans.Json;

/// <summary>Reads one state from <see cref="ExactJson"/>.</summary>
internal sealed class ExactReader(TypeShapes shapes, ReadObjects objects, IClassHistory history, ReadFindings findings)
{
    private Newtonsoft.Json.JsonSerializer? _orleans;

    public ReadObjects Objects { get; } = objects;

    public TypeShapes Shapes { get; } = shapes;

    /// <summary>Set for Orleans' own data around the states of another serializer.</summary>
    public EmbeddedStates? Embedded { get; init; }

    /// <summary>Set if the values for which the classes have no members are wanted.</summary>
    public KeptReader? Keeping { get; init; }

    /// <summary>False if Orleans' JSON serializer has written the state.</summary>
    public bool HasAllValues { get; init; } = true;

    public bool HasMetValuesToKeep => findings.HasValuesToKeep;

    public object? Read(Type declared)
    {
        object? state = Read(Objects.Root, new Position(declared), initial: default, Objects.RootPath);
        Objects.RunPostponed();
        return state;
    }

    /// <summary>Returns null for the default value of a struct too.</summary>
    [MethodImpl(Hot.Path)]
    public object? Read(JsonElement json, Position position, Initial initial, string? path)
    {
        TypeShape declared = Shapes.At(position);
        if (declared is ValueShape scalar && position.Converter is null && Embedded is null)
        {
            return Scalars.TryRead(json, scalar) ?? ReadValue(json, position, initial, path);
        }

        if (Keeping?.States.TryBegin(position) == true)
        {
            return Keeping.States.End(ReadValue(json, position, initial, path), path!);
        }

        return ReadValue(json, position, initial, path);
    }

    /// <summary>Also converts a value whose member has another type now, such as a text that has become a number.</summary>
    public object? ReadByOrleans(JsonElement json, Position position)
    {
        _orleans ??= Shapes.CreateSerializer();
        using var reader = new Newtonsoft.Json.JsonTextReader(new StringReader(json.GetRawText()));
        if (position.Converter is not { CanRead: true } converter)
        {
            return _orleans.Deserialize(reader, position.Declared);
        }

        reader.Read();
        return converter.ReadJson(reader, position.Declared, existingValue: null, _orleans);
    }

    /// <summary>Reads the value of a member as its former type, and converts it.</summary>
    public object? Convert(JsonElement json, Conversion[] conversions, string? path)
    {
        object? former = Read(json, new Position(conversions[0].Former), initial: default, path);
        return conversions.Aggregate(former, (value, conversion) => conversion.Run(value));
    }

    /// <summary>Returns the name that a member of an enum has in this version.</summary>
    public string PresentNameOf(string stored, TypeShape shape)
    {
        if (Enum.TryParse(shape.Type, stored, out _))
        {
            return stored;
        }

        findings.NoteStranger(shape, stored);
        return history.NamesInEnum(shape.Type, stored).FirstOrDefault(name => Enum.IsDefined(shape.Type, name)) ?? stored;
    }

    /// <summary>Finds the stored values of an object that has been written by any version of its class.</summary>
    public StoredMembers Match(JsonElement json, ObjectShape shape) =>
        StoredMembers.TryMatchUnchanged(json, shape)
        ?? new MemberMatcher(shape, shape.IsOfApplication ? history.Of(shape) : null, json, findings).Match(conversionsOf: null);

    [MethodImpl(Hot.Path)]
    private object? ReadValue(JsonElement json, Position position, Initial initial, string? path)
    {
        TypeShape declared = Shapes.At(position);
        bool hasConverter = position.Converter is not null || declared is ValueShape { HasConverter: true };
        if (json.ValueKind == JsonValueKind.Null)
        {
            // Only a version in which the member is nullable writes this.
            bool isMisfit = position.IsStruct && declared is ValueShape && !hasConverter;
            return isMisfit ? throw new InvalidCastException($"A {position.Type.Name} cannot hold the stored null.") : null;
        }

        if (Embedded is not null && position.Type == Embedded.Type)
        {
            return Embedded.Read(json);
        }

        if (hasConverter)
        {
            return ReadByOrleans(json, position);
        }

        if (ExactNotes.Find(Objects.Notes.Types, path) is { } noted && declared is not ValueShape)
        {
            Type type = Shapes.Names.Resolve(noted) ?? throw TypeNames.Unknown(noted);
            return Read(json, position.Type.IsAssignableFrom(type) ? new Position(type) : position, initial: default, path: null);
        }

        if (
            declared is ObjectShape { Changes: { Generation: > 0 } changes }
            && changes.OfWhole(generation: 0) is { } whole
            && WasNoObject(json, whole)
        )
        {
            findings.HasAppliedChange = true;
            return Convert(json, [whole], path);
        }

        if (json.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array) || declared is ValueShape)
        {
            return ReadScalar(json, position, declared);
        }

        RuntimeHelpers.EnsureSufficientExecutionStack();
        bool mayBeUnchanged = !Objects.NeedsIds && json.ValueKind == JsonValueKind.Object;
        return mayBeUnchanged && declared is ObjectShape shape && StoredMembers.TryMatchUnchanged(json, shape) is { } stored
            ? new ObjectReader(this, shape, stored, path).Read(id: null, initial)
            : ReadContainer(json, position, initial, path);
    }

    /// <summary>Whether a class has taken the place of a number, a text or a collection, and this one was stored before that.</summary>
    private bool WasNoObject(JsonElement json, Conversion whole) =>
        Shapes.At(new Position(whole.Former)) is not ObjectShape
        && Metadata.Of(json) is { Reference: null } metadata
        && TypeNames.GenerationOf(metadata.Type) == 0;

    /// <summary>Orleans' JSON serializer would take some texts for dates.</summary>
    private object? ReadScalar(JsonElement json, Position position, TypeShape declared)
    {
        if (json.ValueKind == JsonValueKind.String && position.Type.IsAssignableFrom(typeof(string)))
        {
            return JsonText.Of(json);
        }

        if (declared is not ValueShape scalar)
        {
            return ReadByOrleans(json, position);
        }

        return Scalars.TryRead(json, scalar) ?? Scalars.RequireUnchanged(ReadByOrleans(json, position), json, scalar);
    }

    private object? ReadContainer(JsonElement json, Position position, Initial initial, string? path)
    {
        var metadata = Metadata.Of(json);
        if (Objects.Find(metadata.Reference ?? metadata.Id) is { } known)
        {
            return known;
        }

        if (metadata.Reference is { } id)
        {
            (JsonElement stored, string? storedPath) = Objects.FindStored(id)
                ?? throw new JsonException($"The state refers to the object with the id '{id}', but does not contain it.");
            return Read(stored, position, initial, storedPath);
        }

        // The member had a converter, or a type such as JObject, when the state was written.
        if (metadata.Type is null && position.Type == typeof(object))
        {
            return ReadByOrleans(json, position);
        }

        int generation = TypeNames.GenerationOf(metadata.Type);
        return Shapes.Of(TypeOf(json, metadata.Type, position.Type)) switch
        {
            ObjectShape { Type.IsAbstract: true } shape => throw new InvalidOperationException(
                $"An object of the class {shape.Type} is stored, which is abstract in this version. Remove that modifier."
            ),
            ObjectShape shape when generation != shape.Changes.Generation => ReadOtherGeneration(json, shape, generation, path),
            ObjectShape shape when json.ValueKind == JsonValueKind.Object => new ObjectReader(this, shape, Match(json, shape), path).Read(
                metadata.Id,
                initial
            ),
            CollectionShape shape => new CollectionReader(this, shape, position, path).Read(json, metadata, initial),
            _ => ReadByOrleans(json, position),
        };
    }

    private object? ReadOtherGeneration(JsonElement json, ObjectShape shape, int generation, string? path)
    {
        if (generation > shape.Changes.Generation)
        {
            throw new InvalidOperationException(
                $"A later version of the application has converted this {shape.Type}, and this version lacks that conversion. Run the "
                    + "later version."
            );
        }

        findings.HasAppliedChange = true;
        string? id = Metadata.Of(json).Id;
        Conversion? whole = shape.Changes.OfWhole(generation);
        ObjectShape? former = whole is null ? null : (ObjectShape)Shapes.Of(whole.Former);
        StoredMembers stored = new MemberMatcher(former ?? shape, history.Of(shape, former), json, findings).Match(names =>
            shape.Changes.OfMember(generation, member => names.Any(name => JsonMember.AreSimilar(name, member)))
        );
        object read = new ObjectReader(this, former ?? shape, stored, path).Read(id, initial: default);
        return whole is null ? read : Objects.Replace(id, whole.Run(read));
    }

    private Type TypeOf(JsonElement json, string? name, Type declared)
    {
        if (name is null)
        {
            return declared;
        }

        string? alias = ExactNotes.Find(Objects.Notes.Aliases, name);
        Type? stored = (alias is null ? null : Shapes.Names.Resolve(alias)) ?? Shapes.Names.Resolve(name);
        if (stored?.IsAssignableTo(declared) == true)
        {
            return stored;
        }

        // Without an alias, the value had the declared type when it was written. That class has been renamed, or is another collection.
        TypeShape shape = Shapes.Of(declared);
        if (shape is CollectionShape collection && (stored is not null || alias is null))
        {
            return collection.Contract.CreatedType;
        }

        int generation = TypeNames.GenerationOf(name);
        Type expected = (shape as ObjectShape)?.Changes.OfWhole(generation)?.Former ?? declared;
        if (stored is not null)
        {
            return stored == expected
                ? declared
                : throw new JsonSerializationException($"A {stored} is stored where the state now has a {declared}.");
        }

        bool wasDeclared = alias is null || TypeNames.WasDeclared(name, alias);
        return wasDeclared && Shapes.Of(expected) is ObjectShape renamed && Resembles(json, renamed)
            ? declared
            : throw TypeNames.Unknown(name);
    }

    /// <summary>A class without any of the stored members is another one, and would be read as empty.</summary>
    private bool Resembles(JsonElement json, ObjectShape shape)
    {
        string[] stored = [.. json.EnumerateObject().Select(JsonText.NameOf).Where(name => !Metadata.IsName(name))];
        if (shape.Type.IsAbstract)
        {
            return false;
        }

        if (stored is [] || Array.Exists(stored, name => history.Of(shape).NamesOf(name).Any(known => shape.IndexOfSimilar(known) >= 0)))
        {
            return true;
        }

        // A later version may have renamed both the class and its members.
        findings.NoteStranger(shape, stored[0]);
        return false;
    }
}
