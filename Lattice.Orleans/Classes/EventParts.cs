using System.Collections;
using System.Runtime.CompilerServices;
using Lattice.Orleans.Json;

namespace Lattice.Orleans.Classes;

/// <summary>The values within an object that Orleans' serializer writes too, as far as they may lead to further classes.</summary>
internal sealed class EventParts(Type type)
{
    private readonly StateMember[] _members = Array.FindAll(StateMember.SentIn(type), member => MayContainClasses(member.Type));
    private readonly bool _hasItems = StateMember.WithBaseClasses(type).Any(level => IsCollection(level) && MayContainClasses(level));

    // As a collection, the default value of a struct cannot be enumerated.
    private readonly object? _default = type.IsValueType ? RuntimeHelpers.GetUninitializedObject(type) : null;

    public bool Exist => _hasItems || _members is not [] || type.IsAssignableTo(typeof(Exception));

    public void AddTo(Stack<object?> parts, object owner)
    {
        foreach (StateMember member in _members)
        {
            parts.Push(member.Getter(owner));
        }

        IEnumerable items = _hasItems && !RuntimeHelpers.Equals(owner, _default) ? (IEnumerable)owner : Array.Empty<object>();
        if (owner is Exception failure)
        {
            parts.Push(failure.InnerException);
            items = failure.Data.Values;
        }

        foreach (object? item in items)
        {
            parts.Push(item);
        }
    }

    private static bool MayContainClasses(Type declared) =>
        declared.HasElementType
            ? MayContainClasses(declared.GetElementType()!)
            : !StateMember.IsOfDotNet(declared)
                || (declared.IsGenericType ? declared.GenericTypeArguments.Any(MayContainClasses) : !declared.IsSealed);

    /// <summary>The compiler makes the class of a collection expression.</summary>
    private static bool IsCollection(Type type) =>
        (type.IsArray || (type.IsGenericType && StateMember.IsOfDotNet(type)) || type.Name.StartsWith('<'))
        && type.IsAssignableTo(typeof(IEnumerable));
}
