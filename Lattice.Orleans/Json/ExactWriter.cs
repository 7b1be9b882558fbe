using System.Collections;
using System.Globalization;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Lattice.Orleans.Json;

/// <summary>Writes one state as <see cref="ExactJson"/>.</summary>
/// <param name="shapes">The shapes of the types.</param>
/// <param name="embedded">Set for Orleans' own data. That gets no types and ids that it can do without.</param>
internal sealed class ExactWriter(TypeShapes shapes, EmbeddedStates? embedded)
{
    private static readonly string NameOfBytes = TypeNames.Format(typeof(byte[]));

    private readonly ExactNotes _notes = new() { HasEmbeddedStates = embedded is not null };
    private readonly Dictionary<object, string> _written = new(ReferenceEqualityComparer.Instance);
    private readonly List<(string? Name, int Index)> _path = [];
    private JsonWriter _json = null!;
    private JsonSerializer? _orleans;
    private int _lastId;

    /// <summary>Whether only reading the JSON can show that it has all of the state.</summary>
    public bool IsDoubtful { get; private set; }

    public string Write(object? state, Type declared)
    {
        string json = Capture(() => WriteValue(state, new Position(declared)));
        TypeShape? root = state is null ? null : shapes.Of(state.GetType());
        if (root is ValueShape or null || !json.StartsWith('{'))
        {
            IsDoubtful |= !_notes.IsEmpty;
            return json;
        }

        if (root is CollectionShape)
        {
            string id = JsonConvert.ToString(Metadata.RootId + (_notes.IsEmpty ? "" : _notes.Encode()));
            return $"{{\"{Metadata.IdName}\":{id},{json.AsSpan(1)}";
        }

        return _notes.IsEmpty ? json : $"{json.AsSpan(0, json.Length - 1)},\"{ExactNotes.Name}\":{_notes.Encode()}}}";
    }

    private string Capture(Action write)
    {
        JsonWriter outer = _json;
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        using var json = new JsonTextWriter(text);
        _json = json;
        write();
        _json = outer;
        return text.ToString();
    }

    private void WriteBelow(string? name, int index, object? value, Position position)
    {
        if (_path.Count == ExactJson.MaxDepth)
        {
            throw new NotSupportedException($"The state has more than {ExactJson.MaxDepth} levels of objects. Keep them in a list.");
        }

        _path.Add((name, index));
        WriteValue(value, position);
        _path.RemoveAt(_path.Count - 1);
    }

    private void WriteValue(object? value, Position position)
    {
        // Orleans' converter cannot read the default id.
        if (value is null || (value is GrainId { IsDefault: true } && position.Declared == typeof(GrainId)))
        {
            _json.WriteNull();
            return;
        }

        if (position.Type == embedded?.Type)
        {
            _json.WriteRawValue(embedded.Write(value));
            return;
        }

        TypeShape shape = shapes.Of(value.GetType());
        if (shape is ValueShape || HasConverter(position))
        {
            WriteWhole(value, shape, position);
        }
        else if (_written.TryGetValue(value, out string? id))
        {
            WriteReference(id);
        }
        else if (shape is ObjectShape members)
        {
            WriteObject(value, members, position);
        }
        else
        {
            WriteCollection(value, (CollectionShape)shape, position);
        }
    }

    private bool HasConverter(Position position) =>
        position.Converter is not null || shapes.Of(position.Type) is ValueShape { HasConverter: true };

    private void WriteWhole(object value, TypeShape shape, Position position)
    {
        if (shape.Type != position.Type && value is not (string or bool or long) && !HasConverter(position))
        {
            (_notes.Types ??= [])[Path()] = shapes.Names.AliasOf(shape.Type);
        }

        if (position.Converter is { CanWrite: true } converter)
        {
            converter.WriteJson(_json, value, Orleans());
        }
        else if (shape is not ValueShape { HasConverter: false })
        {
            Orleans().Serialize(_json, value, position.Declared);
        }
        else if (value is byte[] bytes)
        {
            WriteBytes(bytes);
        }
        else if (value is decimal number)
        {
            // The writer would turn 1 into 1.0.
            _json.WriteRawValue(number.ToString(CultureInfo.InvariantCulture));
        }
        else
        {
            _json.WriteValue(value);
        }
    }

    /// <summary>Orleans' JSON serializer writes the same, but formats the name of the type each time.</summary>
    private void WriteBytes(byte[] bytes)
    {
        _json.WriteStartObject();
        WriteMetadata(Metadata.TypeName, NameOfBytes);
        _json.WritePropertyName(Metadata.ValueName, escape: false);
        _json.WriteValue(bytes);
        _json.WriteEndObject();
    }

    private JsonSerializer Orleans()
    {
        _orleans ??= shapes.CreateSerializer();
        _orleans.ReferenceResolver = new OwnReferences(this);
        return _orleans;
    }

    private void WriteReference(string id)
    {
        _json.WriteStartObject();
        WriteMetadata(Metadata.ReferenceName, id);
        _json.WriteEndObject();
    }

    private void WriteObject(object value, ObjectShape shape, Position position)
    {
        IsDoubtful |= shape.IsOpaque;
        ObjectShape.Notify(shape.Contract?.OnSerializingCallbacks, value);
        _json.WriteStartObject();
        if (_path.Count == 0 || (!shape.Type.IsValueType && embedded is null))
        {
            WriteMetadata(Metadata.IdName, Register(value));
        }

        WriteType(shape, position);
        WriteMembers(value, shape);
        foreach ((object name, object? extra) in shape.Contract?.ExtensionDataGetter?.Invoke(value) ?? [])
        {
            _json.WritePropertyName(name.ToString()!);
            Orleans().Serialize(_json, extra);
        }

        _json.WriteEndObject();
        ObjectShape.Notify(shape.Contract?.OnSerializedCallbacks, value);
    }

    private string Register(object value) => _written[value] = NewId();

    private string NewId() =>
        _path.Count == 0 && _written.Count == 0 ? Metadata.RootId : (++_lastId).ToString(CultureInfo.InvariantCulture);

    private void WriteType(TypeShape shape, Position position)
    {
        if (shape.Type == position.Type && embedded is not null)
        {
            return;
        }

        string name = shapes.Names.NameOf(shape.Type);
        WriteMetadata(Metadata.TypeName, name);
        if (shape.Type != position.Type)
        {
            (_notes.Aliases ??= [])[name] = shapes.Names.AliasOf(shape.Type);
        }
    }

    private void WriteMetadata(string name, string value)
    {
        _json.WritePropertyName(name, escape: false);
        _json.WriteValue(value);
    }

    private void WriteMembers(object owner, ObjectShape shape)
    {
        List<JsonMember>? skipped = null;
        foreach (JsonMember member in shape.Members)
        {
            bool isWanted = member.IsWritten?.Invoke(owner) != false;
            object? value = isWanted ? member.GetValue(owner) : null;
            if (!isWanted || (member.IsView && !IsWorthWriting(owner, member, value)))
            {
                (skipped ??= []).Add(member);
                continue;
            }

            if (IsUnreadableDefault(value, member.Position))
            {
                _json.WritePropertyName(member.IsHidden ? member.Name : JsonMember.HiddenMark + member.Name);
                _json.WriteNull();
                continue;
            }

            _json.WritePropertyName(member.Name);
            WriteBelow(member.Name, 0, value, member.Position);
        }

        if (shape.Ids.Length > 0 && embedded is null)
        {
            WriteMetadata(MemberIds.Name, skipped is null ? shape.Ids : MemberIds.Encode(shape.Members.Except(skipped)));
        }
    }

    /// <summary>A computed number or text helps a reader of the JSON. Any other view is written only if it can be restored.</summary>
    private bool IsWorthWriting(object owner, JsonMember view, object? value)
    {
        TypeShape? shape = value is null ? null : shapes.Of(value.GetType());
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
    private bool IsUnreadableDefault(object? value, Position position)
    {
        if (value is null)
        {
            return HasConverter(position);
        }

        return position.Declared == position.Type
            && position.Type is { IsValueType: true, IsPrimitive: false, IsEnum: false }
            && shapes.Of(position.Type) is not ValueShape { HasConverter: false } and var shape
            && shape.IsDefault(value);
    }

    private void WriteCollection(object collection, CollectionShape shape, Position position)
    {
        if (!position.Type.IsAssignableFrom(shape.Type))
        {
            throw new NotSupportedException($"A {position.Type} cannot be created again. Declare '{Path()}' as a list or dictionary.");
        }

        if (shape.IsDefault(collection))
        {
            _json.WriteNull();
            return;
        }

        IsDoubtful |= !shape.Factory.CanCreate || shape.Keys is { HasOwnConversion: true };
        ObjectShape.Notify(shape.Contract.OnSerializingCallbacks, collection);
        if (embedded is not null && shape.Keys is null && shape.Type == position.Type && _path.Count > 0)
        {
            WriteItems(collection, shape.ItemsAt(position));
        }
        else
        {
            WriteWithMetadata(collection, shape, position);
        }

        NoteComparer(collection);
        NoteMembers(collection, shape);
        ObjectShape.Notify(shape.Contract.OnSerializedCallbacks, collection);
    }

    private void WriteWithMetadata(object collection, CollectionShape shape, Position position)
    {
        _json.WriteStartObject();
        if (shape.HasId && embedded is null && Register(collection) is not Metadata.RootId and var id)
        {
            WriteMetadata(Metadata.IdName, id);
        }

        WriteType(shape, position);
        if (shape.Keys is { } keys)
        {
            WritePairs([.. shape.Factory.PairsOf(collection)], keys, shape.ItemsAt(position));
        }
        else
        {
            _json.WritePropertyName(Metadata.ItemsName, escape: false);
            WriteItems(collection, shape.ItemsAt(position));
        }

        _json.WriteEndObject();
    }

    private void WriteItems(object collection, Position position)
    {
        if (collection is Array { Rank: > 1 } grid)
        {
            WriteRows(grid, indexes: [], position);
            return;
        }

        _json.WriteStartArray();
        int index = 0;
        foreach (object? item in (IEnumerable)collection)
        {
            WriteBelow(name: null, index++, item, position);
        }

        _json.WriteEndArray();
    }

    private void WriteRows(Array grid, int[] indexes, Position position)
    {
        IsDoubtful |= grid.Length == 0;
        _json.WriteStartArray();
        for (int i = 0; i < grid.GetLength(indexes.Length); i++)
        {
            if (indexes.Length == grid.Rank - 1)
            {
                WriteBelow(name: null, i, grid.GetValue([.. indexes, i]), position);
                continue;
            }

            _path.Add((null, i));
            WriteRows(grid, [.. indexes, i], position);
            _path.RemoveAt(_path.Count - 1);
        }

        _json.WriteEndArray();
    }

    private void WritePairs(List<(object Key, object? Value)> pairs, DictionaryKeys keys, Position values)
    {
        if (pairs.TrueForAll(pair => keys.HasName(pair.Key)))
        {
            foreach ((object key, object? value) in pairs)
            {
                string name = keys.NameOf(key);
                _json.WritePropertyName(name);
                WriteBelow(name, 0, value, values);
            }

            return;
        }

        // Keys and values alternate.
        _json.WritePropertyName(Metadata.ItemsName, escape: false);
        _json.WriteStartArray();
        foreach ((int index, (object key, object? value)) in pairs.Index())
        {
            WriteBelow(name: null, 2 * index, key, keys.Position);
            WriteBelow(name: null, (2 * index) + 1, value, values);
        }

        _json.WriteEndArray();
    }

    private void NoteComparer(object collection)
    {
        if (Comparers.Of(collection) is { } comparer)
        {
            string name = Comparers.NameOf(comparer);
            (_notes.Comparers ??= [])[Path()] = name;
            IsDoubtful |= name == Comparers.Initial;
        }
    }

    private void NoteMembers(object collection, CollectionShape shape)
    {
        if (shape.Members is not { } members)
        {
            return;
        }

        string json = Capture(() =>
        {
            _json.WriteStartObject();
            WriteMembers(collection, members);
            _json.WriteEndObject();
        });
        (_notes.Members ??= [])[Path()] = System.Text.Encoding.UTF8.GetString(JsonText.Encode(json));
    }

    private string Path() =>
        _path.Aggregate("", (path, step) => (step.Name is null ? ExactNotes.Below(path, step.Index) : ExactNotes.Below(path, step.Name))!);

    /// <summary>Numbers the objects within one <see cref="ValueShape"/>. It refers to nothing outside, so it can be read alone.</summary>
    private sealed class OwnReferences(ExactWriter writer) : IReferenceResolver
    {
        private readonly Dictionary<object, string> _ids = new(ReferenceEqualityComparer.Instance);

        public string GetReference(object context, object value) =>
            _ids.TryGetValue(value, out string? id) ? id : _ids[value] = (++writer._lastId).ToString(CultureInfo.InvariantCulture);

        public bool IsReferenced(object context, object value) => _ids.ContainsKey(value);

        public object ResolveReference(object context, string reference) => throw new NotSupportedException();

        public void AddReference(object context, string reference, object value) => throw new NotSupportedException();
    }
}
