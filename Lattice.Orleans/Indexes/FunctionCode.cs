using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Lattice.Orleans.Indexes;

/// <summary>
/// Reads the compiled code of an index's function, and of the application's methods that it calls. A build of the application in which
/// these are unchanged has the same hash. The hash is stored, so a change of this class makes applications rebuild their indexes.
/// </summary>
internal sealed class FunctionCode
{
    private const int MaxMethods = 200;

    private static readonly Dictionary<short, OpCode> Instructions = typeof(OpCodes)
        .GetFields()
        .Select(field => (OpCode)field.GetValue(null)!)
        .ToDictionary(code => code.Value);

    private readonly List<(MethodBase Method, object? Target)> _methods = [];
    private readonly StringBuilder _text = new();

    public FunctionCode(Delegate function)
    {
        _methods.Add((function.Method, function.Target));
        for (int next = 0; next < Math.Min(_methods.Count, MaxMethods); next++)
        {
            Read(_methods[next].Method, _methods[next].Target);
        }

        Hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(_text.ToString())), 0, 8);
    }

    public string Hash { get; }

    /// <summary>The types that the function converts to an <see cref="IndexValue"/>.</summary>
    public HashSet<Type> ConvertedTypes { get; } = [];

    private static int SizeOf(OperandType operand, ReadOnlySpan<byte> rest) =>
        operand switch
        {
            OperandType.InlineNone => 0,
            OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
            OperandType.InlineVar => 2,
            OperandType.InlineI8 or OperandType.InlineR => 8,
            OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(rest)),
            _ => 4,
        };

    // Updates of .NET and Orleans change their code, and keep its results.
    private static bool IsOfPlatform(MethodBase method) =>
        method.DeclaringType?.Namespace?.Split('.')[0] is "System" or "Microsoft" || method.Module == typeof(GrainId).Module;

    // The compiler numbers the members that it generates, so a new lambda elsewhere renames them.
    private static string NameOf(MemberInfo member) => member.Name.StartsWith("<>", StringComparison.Ordinal) ? "" : member.Name;

    private void Read(MethodBase method, object? target)
    {
        if (method is DynamicMethod)
        {
            return;
        }

        // The compiler moves the body of an iterator to a class of its own.
        if (method.GetCustomAttribute<StateMachineAttribute>()?.StateMachineType is { IsGenericType: false } iterator)
        {
            Include(iterator.GetMethod("MoveNext", BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.Public)!, target);
        }

        ReadOnlySpan<byte> rest = method.GetMethodBody()?.GetILAsByteArray();
        while (!rest.IsEmpty)
        {
            OpCode code = Instructions[rest[0] == OpCodes.Prefix1.Value ? (short)((rest[0] << 8) | rest[1]) : rest[0]];
            ReadOnlySpan<byte> operand = rest.Slice(code.Size, SizeOf(code.OperandType, rest[code.Size..]));
            rest = rest[(code.Size + operand.Length)..];
            object resolved = Resolve(method, code.OperandType, operand);
            if (resolved is MethodInfo { Name: "op_Implicit" } conversion && conversion.DeclaringType == typeof(IndexValue))
            {
                ConvertedTypes.Add(conversion.GetParameters()[0].ParameterType);
            }
            else if (!OnlyWrapsValue(code, resolved))
            {
                _text.Append(code.Name).Append(' ').Append(Describe(resolved, target)).Append('\n');
            }
        }
    }

    /// <summary>Without these instructions, a function has the same hash in a typed and an untyped declaration.</summary>
    private static bool OnlyWrapsValue(OpCode code, object operand) =>
        code == OpCodes.Nop || code == OpCodes.Conv_I8 || operand is ConstructorInfo { DeclaringType.Name: "Nullable`1" };

    /// <summary>Replaces a token, which differs between builds, with the text or member that it stands for.</summary>
    private static object Resolve(MethodBase method, OperandType type, ReadOnlySpan<byte> operand) =>
        type switch
        {
            OperandType.InlineString => method.Module.ResolveString(BitConverter.ToInt32(operand)),
            OperandType.InlineField or OperandType.InlineMethod or OperandType.InlineType or OperandType.InlineTok =>
                method.Module.ResolveMember(
                    BitConverter.ToInt32(operand),
                    method.DeclaringType?.GetGenericArguments(),
                    method.IsGenericMethod ? method.GetGenericArguments() : null
                )!,
            OperandType.InlineSig => "",
            _ => Convert.ToHexString(operand),
        };

    private string Describe(object operand, object? target) =>
        operand switch
        {
            MethodBase method when IsOfPlatform(method) => $"{method.DeclaringType?.Name}.{method.Name}",
            MethodBase { IsVirtual: true, IsFinal: false } method => string.Join(
                ' ',
                OverridesOf(method).Select(one => Include(one, target))
            ),
            MethodBase method => Include(method, target),
            FieldInfo field => $"{NameOf(field)}={DescribeValue(field, target)}",
            MemberInfo member => NameOf(member),
            _ => (string)operand,
        };

    /// <summary>Describes a captured variable or a static read-only field, as far as it consists of simple values or code.</summary>
    private string DescribeValue(FieldInfo field, object? target)
    {
        bool isKnown = field.IsStatic ? field.IsInitOnly : field.DeclaringType!.IsInstanceOfType(target);
        return (isKnown && NameOf(field).Length > 0 ? field.GetValue(target) : null) switch
        {
            Delegate function => Describe(function.Method, function.Target),
            Regex pattern => $"{pattern} {pattern.Options}",
            IConvertible value => value.ToString(CultureInfo.InvariantCulture),
            IEnumerable items when field.IsStatic && IsFixedCollection(items.GetType()) => DescribeItems(items),
            _ => "",
        };
    }

    // A function runs on many threads, so only a concurrent collection can be a cache that it fills.
    private static bool IsFixedCollection(Type type) =>
        type.IsArray
        || type.Namespace is "System.Collections.Generic" or "System.Collections.Frozen" or "System.Collections.Immutable"
        || type.Name.StartsWith("<>z__ReadOnly", StringComparison.Ordinal);

    private static string DescribeItems(IEnumerable collection)
    {
        // The order in sets and dictionaries may differ from process to process.
        IEnumerable<string> items = collection.Cast<object?>().Select(DescribeItem);
        return string.Join('\0', collection is IList ? items : items.Order(StringComparer.Ordinal));
    }

    private static string DescribeItem(object? item) =>
        item?.GetType() is { Name: "KeyValuePair`2" } pair
            ? $"{DescribeItem(pair.GetProperty("Key")!.GetValue(item))}={DescribeItem(pair.GetProperty("Value")!.GetValue(item))}"
            : (item as IConvertible)?.ToString(CultureInfo.InvariantCulture) ?? "";

    /// <summary>Returns a virtual method, and those of the same assembly that may run in its place.</summary>
    private static IEnumerable<MethodBase> OverridesOf(MethodBase method) =>
        method
            .Module.GetTypes()
            .Where(type => type != method.DeclaringType && type.IsAssignableTo(method.DeclaringType))
            .OrderBy(type => type.FullName, StringComparer.Ordinal)
            .SelectMany(type => type.GetTypeInfo().DeclaredMethods)
            .Where(other => other.IsVirtual && other.Name.Split('.')[^1] == method.Name)
            .Prepend(method);

    /// <summary>Returns the number of a method among those that are read. Its name does not matter.</summary>
    private string Include(MethodBase method, object? target)
    {
        if (!_methods.Contains((method, target)))
        {
            _methods.Add((method, target));
        }

        return _methods.IndexOf((method, target)).ToString(CultureInfo.InvariantCulture);
    }
}
