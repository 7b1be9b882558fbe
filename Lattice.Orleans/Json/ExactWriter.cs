using System.Globalization;
using System.Runtime.CompilerServices;
using Lattice.Client.Core.GrainData;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Lattice.Orleans.Json;

/// <summary>Writes one state as <see cref="ExactJson"/>.</summary>
internal sealed class ExactWriter
{
    // Stands for Metadata.RootId. All other objects are numbered from 1 on.
    private const int RootId = 0;

    private readonly Dictionary<object, int> _written = new(ReferenceEqualityComparer.Instance);
    private readonly CollectionWriter _collections;
    private Newtonsoft.Json.JsonSerializer? _orleans;
    private ObjectShape? _lastClass;
    private int _lastId;

    /// <param name="shapes">The shapes of the types.</param>
    /// <param name="embedded">Set for Orleans' own data. That gets no types and ids that it can do without.</param>
    /// <param name="state">The type of the application's states within it, see <see cref="StateScopes"/>.</param>
    /// <param name="placements">By path, the kept members of the objects that have replaced those which were read.</param>
    public ExactWriter(TypeShapes shapes, EmbeddedStates? embedded, Type state, Dictionary<string, KeptMembers?>? placements = null)
    {
        (Shapes, Embedded) = (shapes, embedded);
        Notes = new ExactNotes { HasEmbeddedStates = embedded is not null };
        Kept = new KeptWriter(this, state, placements);
        _collections = new CollectionWriter(this);
    }

    public TypeShapes Shapes { get; }

    public EmbeddedStates? Embedded { get; }

    public ExactNotes Notes { get; }

    public KeptWriter Kept { get; }

    public JsonOutput Json { get; private set; } = null!;

    public ValuePath Path { get; } = new();

    /// <summary>Whether only reading the JSON can show that it has all of the state.</summary>
    public bool IsDoubtful { get; set; }

    /// <summary>The classes and enums of the application that the state contains.</summary>
    public HashSet<TypeShape> Classes { get; } = [];

    /// <summary>The result may lie in the buffer, whose former content it replaces.</summary>
    public ReadOnlyMemory<byte> Write(object? state, Type declared, JsonOutput buffer)
    {
        Json = buffer;
        Json.Remove(start: 0, Json.Written.Length);
        WriteValue(state, new Position(declared));
        TypeShape? root = state is null ? null : Shapes.Of(state.GetType());
        if (root is ValueShape or null || Json.Written[0] != '{')
        {
            IsDoubtful |= !Notes.IsEmpty;
        }
        else if (root is CollectionShape)
        {
            byte[] id = JsonOutput.Member(Metadata.IdName, Metadata.RootId + (Notes.IsEmpty ? "" : Notes.Encode()));
            Json.Insert(start: 1, [.. id, (byte)',']);
        }
        else if (!Notes.IsEmpty)
        {
            Json.Insert(Json.Written.Length - 1, [(byte)',', .. JsonOutput.Label(ExactNotes.Name), .. JsonText.Encode(Notes.Encode())]);
        }

        return Json.Memory;
    }

    /// <summary>Returns the JSON that an action writes, for a note.</summary>
    public string Capture(Action write)
    {
        JsonOutput outer = Json;
        using var output = new JsonOutput();
        Json = output;
        write();
        Json = outer;
        return System.Text.Encoding.UTF8.GetString(output.Written);
    }

    /// <summary>Writes the value of a member or key, or else the item with an index.</summary>
    [MethodImpl(Hot.Path)]
    public void WriteBelow(string? name, int index, object? value, Position position)
    {
        if (IsDeclaredScalar(value, position) && Scalars.TryWrite(Json, value!, ((ValueShape)position.Shape!).Kind))
        {
            NoteIfOfApplication(position.Shape);
            return;
        }

        Path.Enter(name, index);
        WriteValue(value, position);
        Path.Leave();
    }

    [MethodImpl(Hot.Path)]
    public void WriteValue(object? value, Position position)
    {
        // Orleans' converter cannot read the default id.
        if (value is null || (value is GrainId { IsDefault: true } && position.Declared == typeof(GrainId)))
        {
            Json.WriteNull();
        }
        else if (Embedded is not null && position.Type == Embedded.Type)
        {
            Json.Write(Embedded.Write(value));
        }
        else if (Kept.States.TryBegin(position))
        {
            WriteByShape(value, position);
            Kept.States.End(value, Path.ToString());
        }
        else
        {
            WriteByShape(value, position);
        }
    }

    /// <summary>Writes the members of an object, and those that it keeps for other versions.</summary>
    [MethodImpl(Hot.Path)]
    public void WriteMembers(object owner, ObjectShape shape)
    {
        NoteClass(shape);
        KeptMembers? kept = shape.FamilyKeeps.Value ? Kept.Find(owner, shape) : null;
        List<JsonMember>? skipped = null;
        foreach (JsonMember member in shape.Members)
        {
            bool isWanted = member.IsWritten?.Invoke(owner) != false && kept?.Has(member.Name) != true;
            object? value = isWanted ? member.GetValue(owner) : null;
            if (!isWanted || (member.IsView && !IsWorthWriting(owner, member, value)))
            {
                (skipped ??= []).Add(member);
            }
            else if (IsUnreadableDefault(value, member.Position))
            {
                Json.BeginMember(member.IsHidden ? member.Name : Metadata.HiddenMark + member.Name);
                Json.WriteNull();
            }
            else
            {
                Json.BeginMember(member.Label);
                WriteBelow(member.Name, 0, value, member.Position);
            }
        }

        if (shape.EncodedIds is { } ids && Embedded is null)
        {
            Json.BeginMember("\"$ids\":"u8);
            Json.Write(skipped is null ? ids : shape.EncodeIdsWithout(skipped));
        }

        if (kept is not null)
        {
            Kept.Write(kept);
        }
    }

    /// <summary>Lets later places refer to an object. Returns false for the root, whose id is fixed.</summary>
    [MethodImpl(Hot.Path)]
    public bool Register(object value, out int id)
    {
        id = _written[value] = Path.IsRoot && _written.Count == 0 ? RootId : NewId();
        return id != RootId;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void NoteIfOfApplication(TypeShape shape)
    {
        if (shape.IsOfApplication)
        {
            Classes.Add(shape);
        }
    }

    public int NewId() => ++_lastId;

    [MethodImpl(Hot.Path)]
    public void WriteId(int id)
    {
        Json.BeginMember("\"$id\":"u8);
        WriteIdText(id);
    }

    public void WriteReference(int id)
    {
        Json.Write("{\"$ref\":"u8);
        WriteIdText(id);
        Json.Write('}');
    }

    [MethodImpl(Hot.Path)]
    public void WriteType(TypeShape shape, Position position)
    {
        bool isDeclared = shape.Type == position.Type;
        if (isDeclared && Embedded is not null)
        {
            return;
        }

        Json.BeginMember(shape.TypeMember ??= JsonOutput.Member(Metadata.TypeName, Shapes.Names.NameOf(shape)));
        if (!isDeclared || shape is ObjectShape { Changes.Generation: > 0 })
        {
            NoteAlias(shape, isDeclared);
        }
    }

    private void NoteAlias(TypeShape shape, bool isDeclared)
    {
        string name = Shapes.Names.NameOf(shape);
        if (isDeclared)
        {
            (Notes.Aliases ??= []).TryAdd(name, TypeNames.AliasOfDeclared(name));
        }
        else
        {
            (Notes.Aliases ??= [])[name] = Shapes.Names.AliasOf(shape);
        }
    }

    [MethodImpl(Hot.Path)]
    private void WriteIdText(int id)
    {
        if (id == RootId)
        {
            Json.WriteText(Metadata.RootId);
        }
        else
        {
            Json.WriteQuoted(id);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool IsDeclaredScalar(object? value, Position position) =>
        value is not null && Shapes.At(position) is ValueShape && position.Converter is null && Embedded is null;

    [MethodImpl(Hot.Path)]
    private void WriteByShape(object value, Position position)
    {
        TypeShape shape = value.GetType() == position.Type ? Shapes.At(position) : Shapes.Of(value.GetType());
        if (shape is ValueShape || HasConverter(position))
        {
            WriteWhole(value, shape, position);
        }
        else if (_written.TryGetValue(value, out int id))
        {
            WriteReference(id);
        }
        else if (shape is ObjectShape members)
        {
            WriteObject(value, members, position);
        }
        else
        {
            _collections.Write(value, (CollectionShape)shape, position);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool HasConverter(Position position) =>
        position.Converter is not null || Shapes.At(position) is ValueShape { HasConverter: true };

    private void WriteWhole(object value, TypeShape shape, Position position)
    {
        NoteIfOfApplication(shape);
        IsDoubtful |= shape is not ValueShape { IsExact: true } || (position.Converter is not null && value is not Enum);
        if (shape.Type != position.Type && value is not (string or bool or long) && !HasConverter(position))
        {
            (Notes.Types ??= [])[Path.ToString()] = Shapes.Names.AliasOf(shape.Type);
        }

        if (position.Converter is { CanWrite: true } converter)
        {
            WriteByOrleans(json => converter.WriteJson(json, value, Orleans()));
        }
        else if (shape is not ValueShape { HasConverter: false } scalar)
        {
            WriteByOrleans(json => Orleans().Serialize(json, value, position.Declared));
        }
        else if (!Scalars.TryWrite(Json, value, scalar.Kind))
        {
            WriteByOrleans(json => json.WriteValue(value));
        }
    }

    private void WriteByOrleans(Action<JsonWriter> write)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        using var json = new JsonTextWriter(text);
        write(json);
        Json.Write(JsonText.Encode(text.ToString()));
    }

    private Newtonsoft.Json.JsonSerializer Orleans()
    {
        _orleans ??= Shapes.CreateSerializer();
        _orleans.ReferenceResolver = new OwnReferences(this);
        return _orleans;
    }

    [MethodImpl(Hot.Path)]
    private void WriteObject(object value, ObjectShape shape, Position position)
    {
        if (shape.HasCallbacks)
        {
            ObjectShape.Notify(shape.Contract!.OnSerializingCallbacks, value);
        }

        Json.Write('{');
        if (Path.IsRoot || (value is not ValueType && Embedded is null))
        {
            Register(value, out int id);
            WriteId(id);
        }

        WriteType(shape, position);
        WriteMembers(value, shape);
        if (shape.Contract?.ExtensionDataGetter is { } extras)
        {
            WriteExtensionData(extras(value) ?? []);
        }

        Json.Write('}');
        if (shape.HasCallbacks)
        {
            ObjectShape.Notify(shape.Contract!.OnSerializedCallbacks, value);
        }
    }

    private void WriteExtensionData(IEnumerable<KeyValuePair<object, object>> extras)
    {
        foreach ((object name, object? extra) in extras)
        {
            Json.BeginMember(name.ToString()!);
            WriteByOrleans(json => Orleans().Serialize(json, extra));
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void NoteClass(ObjectShape shape)
    {
        if (shape == _lastClass)
        {
            return;
        }

        _lastClass = shape;
        IsDoubtful |= !shape.IsExact;
        NoteIfOfApplication(shape);
    }

    /// <summary>A computed number or text helps a reader of the JSON. Any other view is written only if it can be restored.</summary>
    private bool IsWorthWriting(object owner, JsonMember view, object? value)
    {
        TypeShape? shape = value is null ? null : Shapes.Of(value.GetType());
        if (shape is null or ValueShape || HasConverter(view.Position))
        {
            return shape is not null || view.Field is not null;
        }

        if (_written.ContainsKey(value!) || shape.Type != value!.GetType() || shape is CollectionShape { Factory.IsWrapper: true })
        {
            return false;
        }

        bool isChangeable = shape is ObjectShape or CollectionShape { IsFillable: true };
        return view.Field is not null || (isChangeable && ReferenceEquals(value, view.GetValue(owner)));
    }

    /// <summary>Orleans' JSON serializer omits these, so its converters and the constructors of structs may fail for them.</summary>
    [MethodImpl(Hot.Path)]
    private bool IsUnreadableDefault(object? value, Position position)
    {
        if (value is null)
        {
            return HasConverter(position);
        }

        TypeShape shape = Shapes.At(position);
        return position.IsStruct
            && shape is not ValueShape { HasConverter: false }
            && position.Type is { IsPrimitive: false, IsEnum: false }
            && shape.IsDefault(value);
    }

    /// <summary>Numbers the objects within one <see cref="ValueShape"/>. It refers to nothing outside, so it can be read alone.</summary>
    private sealed class OwnReferences(ExactWriter writer) : IReferenceResolver
    {
        private readonly Dictionary<object, string> _ids = new(ReferenceEqualityComparer.Instance);

        public string GetReference(object context, object value) =>
            _ids.TryGetValue(value, out string? id) ? id : _ids[value] = writer.NewId().ToString(CultureInfo.InvariantCulture);

        public bool IsReferenced(object context, object value) => _ids.ContainsKey(value);

        public object ResolveReference(object context, string reference) => throw new NotSupportedException();

        public void AddReference(object context, string reference, object value) => throw new NotSupportedException();
    }
}
