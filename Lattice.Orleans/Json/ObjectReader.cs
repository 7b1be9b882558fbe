using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Lattice.Client.Core.GrainData;

namespace Lattice.Orleans.Json;

/// <summary>Reads one object. A member that is not stored, because the class has got it since, keeps its initial value.</summary>
internal readonly struct ObjectReader
{
    private readonly ExactReader _reader;
    private readonly ObjectShape _shape;
    private readonly StoredMembers _stored;
    private readonly string? _path;
    private readonly bool _isDefined;

    // The values that were read. Null if no code of the application gets any of them, so that each is needed once.
    private readonly Dictionary<int, object?>? _values;

    [MethodImpl(Hot.Path)]
    public ObjectReader(ExactReader reader, ObjectShape shape, StoredMembers stored, string? path)
    {
        (_reader, _shape, _stored, _path) = (reader, shape, stored, path);
        _isDefined = shape.IsDefinedBy(stored.Values);
        if (NeedsArguments || !shape.IsExact)
        {
            _values = [];
            reader.Objects.TrackAll();
        }
    }

    private bool NeedsArguments => _shape.Arguments.Length > 0 && !_isDefined;

    [MethodImpl(Hot.Path)]
    public object Read(string? id, Initial initial)
    {
        Initial target = !NeedsArguments && _reader.Objects.TryReuse(initial, _shape.Type) ? Reuse(id, initial) : Construct(id);
        object value = target.Value!;
        if (_shape.HasCallbacks)
        {
            ObjectShape.Notify(_shape.Contract!.OnDeserializingCallbacks, value);
        }

        SetMembers(target);
        _reader.Objects.Finish(value);
        if (_shape.HasCallbacks)
        {
            NotifyOfEnd(value);
        }

        return value;
    }

    [MethodImpl(Hot.Path)]
    public void SetMembers(Initial owner)
    {
        bool hasRunSetter = false;
        JsonMember[] members = _shape.Members;
        for (int index = 0; index < members.Length; index++)
        {
            JsonMember member = members[index];
            JsonValueKind kind = _stored.Values[index].ValueKind;
            if (kind == JsonValueKind.Undefined || !IsNeeded(index, member))
            {
                continue;
            }

            Initial initial = IsContainer(kind) ? owner.Of(member) : default;
            if (member.IsView && (member.Field is null ? !initial.IsOwned : initial.IsShared))
            {
                continue;
            }

            object? value = ValueOf(index, initial);
            if (member.SetValue is { } set && (value is null || !ReferenceEquals(value, initial.Value)))
            {
                set(owner.Value!, value);
                hasRunSetter |= member.Field is null;
            }
        }

        if (hasRunSetter)
        {
            ResetFields(owner.Value!);
        }

        if (_stored.Unknown is { } unknown && _shape.HasExtensionData)
        {
            SetExtensionData(owner.Value!, unknown);
        }

        _reader.Keeping?.NoteRead(owner.Value!, _shape, _stored, _path!);
    }

    private static bool IsContainer(JsonValueKind kind) => kind is JsonValueKind.Object or JsonValueKind.Array;

    /// <summary>A setter may have changed other members, such as a count of changes.</summary>
    private void ResetFields(object owner)
    {
        foreach ((int index, object? value) in _values ?? [])
        {
            _shape.Members[index].Field?.SetValue(owner, value);
        }
    }

    [MethodImpl(Hot.Path)]
    private bool IsNeeded(int index, JsonMember member)
    {
        if (member.Field is not null || member.HasId)
        {
            return true;
        }

        bool wasArgument = _values?.ContainsKey(index) == true;
        return !_isDefined && !wasArgument && (member.IsView || member.SetValue is not null);
    }

    [MethodImpl(Hot.Path)]
    private object? ValueOf(int index, Initial initial)
    {
        if (_values is null)
        {
            return ReadMember(index, initial);
        }

        return _values.TryGetValue(index, out object? value) ? value : _values[index] = ReadMember(index, initial);
    }

    [MethodImpl(Hot.Path)]
    private object? ReadMember(int index, Initial initial)
    {
        JsonMember member = _shape.Members[index];
        string? path = _path is null ? null : ExactNotes.Below(_path, _stored.Names?[index] ?? member.Name);
        if (_stored.Conversions?[index] is [_, ..] conversions)
        {
            return _reader.Convert(_stored.Values[index], conversions, path);
        }

        try
        {
            return _reader.Read(_stored.Values[index], member.Position, initial, path);
        }
        catch (Exception e) when (IsOfValue(e) && _reader.Shapes.At(member.Position) is ValueShape)
        {
            throw Misfit(member, e);
        }
    }

    private static bool IsOfValue(Exception failure) =>
        failure is InvalidCastException or OverflowException or FormatException or Newtonsoft.Json.JsonException;

    private InvalidOperationException Misfit(JsonMember member, Exception cause) =>
        new(
            $"The stored value of {_shape.Type}.{JsonMember.Declared(member.Name)} is no {TypeNames.InCode(member.Position.Declared)}. "
                + "If a later version has written it, run that version. Otherwise add a conversion from its former type: "
                + DeclaredChanges.Line(_shape.Type, $".Convert(\"{JsonMember.Declared(member.Name)}\", (FormerType value) => ...)"),
            cause
        );

    private Initial Reuse(string? id, Initial initial)
    {
        _reader.Objects.Begin(id, initial.Value!);
        return initial;
    }

    [MethodImpl(Hot.Path)]
    private Initial Construct(string? id)
    {
        if (_shape.CreateDefault is { } create)
        {
            object created = create();
            _reader.Objects.Begin(id, created);
            return new Initial(created, NeedsTwin() ? create() : null);
        }

        // The object exists before its constructor runs, so that the arguments can refer to it.
        object target = RuntimeHelpers.GetUninitializedObject(_shape.Type);
        _reader.Objects.Begin(id, target);
        bool isConstructed = _shape.Constructor is not null && (_shape.Arguments.Length == 0 || !_isDefined);
        return isConstructed ? RunConstructor(_shape.Constructor!, target) : new Initial(target, Twin: null);
    }

    private Initial RunConstructor(ConstructorInfo constructor, object target)
    {
        object?[] arguments = Array.ConvertAll(constructor.GetParameters(), ArgumentFor);
        constructor.Invoke(target, BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null);
        return new Initial(target, NeedsTwin() ? constructor.Invoke(arguments) : null);
    }

    [MethodImpl(Hot.Path)]
    private bool NeedsTwin()
    {
        for (int index = 0; index < _stored.Values.Length; index++)
        {
            if (IsContainer(_stored.Values[index].ValueKind) && _values?.ContainsKey(index) != true)
            {
                return true;
            }
        }

        return false;
    }

    private object? ArgumentFor(ParameterInfo parameter)
    {
        int index = _shape.Arguments[parameter.Position];
        if (index < 0 || _stored.Values[index].ValueKind == JsonValueKind.Undefined)
        {
            // Orleans' JSON serializer omits a zero, whatever the parameter's default is.
            return parameter.HasDefaultValue && _reader.HasAllValues ? parameter.DefaultValue : null;
        }

        object? value = ValueOf(index, initial: default);
        bool fits = value is null || parameter.ParameterType.IsInstanceOfType(value);
        return fits ? value : _reader.ReadByOrleans(_stored.Values[index], new Position(parameter.ParameterType));
    }

    private void SetExtensionData(object target, List<JsonProperty> unknown)
    {
        var position = new Position(_shape.Contract!.ExtensionDataValueType ?? typeof(object));
        foreach (JsonProperty extra in unknown)
        {
            _shape.Contract.ExtensionDataSetter!(target, extra.Name, _reader.ReadByOrleans(extra.Value, position));
        }
    }

    /// <summary>A struct is copied into its owner next, so it cannot wait.</summary>
    private void NotifyOfEnd(object target)
    {
        IList<Newtonsoft.Json.Serialization.SerializationCallback> callbacks = _shape.Contract!.OnDeserializedCallbacks;
        if (target is ValueType)
        {
            ObjectShape.Notify(callbacks, target);
        }
        else
        {
            _reader.Objects.RunInOrder(() => ObjectShape.Notify(callbacks, target));
        }
    }
}
