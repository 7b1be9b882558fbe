using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Lattice.Orleans.Json;

/// <summary>Reads one object. A member that is not stored, because the class has got it since, keeps its initial value.</summary>
internal sealed class ObjectReader
{
    private readonly ExactReader _reader;
    private readonly ObjectShape _shape;
    private readonly string? _path;
    private readonly List<JsonProperty> _unknown = [];
    private readonly JsonElement?[] _stored;
    private readonly Dictionary<int, object?> _values = [];
    private readonly Dictionary<int, string>? _formerNames;
    private readonly bool _isDefined;

    public ObjectReader(ExactReader reader, ObjectShape shape, JsonElement json, string? path)
    {
        (_reader, _shape, _path) = (reader, shape, path);
        JsonElement?[]? unchanged = shape.TryMatchUnchanged(json);
        _stored = unchanged ?? shape.Match(json, _unknown);
        foreach (MovedMember moved in unchanged is not null || shape.Ids is "" ? [] : shape.FindMoved(json))
        {
            if (moved.IsNameInUse)
            {
                reader.Shapes.ReportAmbiguous(shape.Type, moved.Stored.Name, shape.Members[moved.Index].Name);
            }
            else if (_stored[moved.Index] is null)
            {
                (_stored[moved.Index], (_formerNames ??= [])[moved.Index]) = (moved.Stored.Value, moved.Stored.Name);
            }
        }

        _isDefined = shape.IsDefinedBy(_stored);
    }

    private bool NeedsArguments => _shape.Arguments.Length > 0 && !_isDefined;

    public object Read(string? id, Initial initial)
    {
        bool isReused = !NeedsArguments && _reader.Objects.CanReuse(initial, _shape.Type);

        // The object exists before its constructor runs, so that the arguments can refer to it.
        object target = isReused ? initial.Value! : RuntimeHelpers.GetUninitializedObject(_shape.Type);
        _reader.Objects.Begin(id, target);
        Initial constructed = isReused ? initial : Construct(target);
        ObjectShape.Notify(_shape.Contract?.OnDeserializingCallbacks, target);
        SetMembers(constructed);
        SetExtensionData(target);
        _reader.Objects.Finish(target);
        if (_shape.Contract?.OnDeserializedCallbacks is { Count: > 0 } callbacks)
        {
            NotifyOfEnd(callbacks, target);
        }

        return target;
    }

    public void SetMembers(Initial owner)
    {
        bool hasRunSetter = false;
        for (int index = 0; index < _stored.Length; index++)
        {
            JsonMember member = _shape.Members[index];
            if (_stored[index] is null || !IsNeeded(index, member))
            {
                continue;
            }

            Initial initial = IsContainer(_stored[index]) ? owner.Of(member) : default;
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

        // A setter may have changed other members, such as a count of changes.
        foreach ((int index, object? value) in hasRunSetter ? _values : [])
        {
            _shape.Members[index].Field?.SetValue(owner.Value, value);
        }
    }

    private static bool IsContainer(JsonElement? json) => json?.ValueKind is JsonValueKind.Object or JsonValueKind.Array;

    private bool IsNeeded(int index, JsonMember member)
    {
        if (member.Field is not null || member.HasId)
        {
            return true;
        }

        bool wasArgument = _values.ContainsKey(index);
        return !_isDefined && !wasArgument && (member.IsView || member.SetValue is not null);
    }

    private object? ValueOf(int index, Initial initial)
    {
        JsonMember member = _shape.Members[index];
        string name = _formerNames?.GetValueOrDefault(index) ?? member.Name;
        return _values.TryGetValue(index, out object? value)
            ? value
            : _values[index] = _reader.Read(_stored[index]!.Value, member.Position, initial, ExactNotes.Below(_path, name));
    }

    private Initial Construct(object target)
    {
        if (_shape.Constructor is not { } constructor || (_shape.Arguments.Length > 0 && _isDefined))
        {
            return new Initial(target, Twin: null);
        }

        object?[] arguments = Array.ConvertAll(constructor.GetParameters(), ArgumentFor);
        constructor.Invoke(target, BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null);
        bool needsTwin = _stored.Where((json, index) => IsContainer(json) && !_values.ContainsKey(index)).Any();
        return new Initial(target, needsTwin ? constructor.Invoke(arguments) : null);
    }

    private object? ArgumentFor(ParameterInfo parameter)
    {
        int index = _shape.Arguments[parameter.Position];
        if (index < 0 || _stored[index] is not { } json)
        {
            return parameter.HasDefaultValue ? parameter.DefaultValue : null;
        }

        object? value = ValueOf(index, initial: default);
        bool fits = value is null || parameter.ParameterType.IsInstanceOfType(value);
        return fits ? value : _reader.ReadByOrleans(json, new Position(parameter.ParameterType));
    }

    private void SetExtensionData(object target)
    {
        if (_shape.Contract is { ExtensionDataSetter: { } set, ExtensionDataValueType: var type })
        {
            _unknown.ForEach(extra => set(target, extra.Name, _reader.ReadByOrleans(extra.Value, new Position(type ?? typeof(object)))));
        }
    }

    /// <summary>A struct is copied into its owner next, so it cannot wait.</summary>
    private void NotifyOfEnd(IList<Newtonsoft.Json.Serialization.SerializationCallback> callbacks, object target)
    {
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
