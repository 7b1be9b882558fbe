using System.ComponentModel;
using System.Globalization;
using Newtonsoft.Json.Linq;

namespace Lattice.Orleans.Json;

/// <summary>Converts the keys of a dictionary to the names of a JSON object, as Orleans' JSON serializer does.</summary>
internal sealed class DictionaryKeys(Type type)
{
    private readonly TypeConverter _converter = TypeDescriptor.GetConverter(type);
    private readonly bool _hasCast =
        type.GetMethod("op_Implicit", [typeof(string)]) is not null || type.GetMethod("op_Explicit", [typeof(string)]) is not null;

    public Position Position { get; } = new(type);

    /// <summary>Whether the names are made by code of the application, which may lose a part of a key.</summary>
    public bool HasOwnConversion => !type.IsEnum && !StateMember.IsOfDotNet(type) && IsConvertible;

    private bool IsConvertible => _hasCast || (!type.IsInterface && _converter.CanConvertFrom(typeof(string)));

    /// <summary>If not, the dictionary is stored as a list of pairs.</summary>
    public bool HasName(object key) => key is string || (key.GetType() == type && IsConvertible);

    public string NameOf(object key) =>
        key switch
        {
            string text => text,
            DateTime or DateTimeOffset or DateOnly or TimeOnly => ((IFormattable)key).ToString("O", CultureInfo.InvariantCulture),
            IConvertible convertible => convertible.ToString(CultureInfo.InvariantCulture),
            _ => _converter.ConvertToInvariantString(key)!,
        };

    public object Parse(string name)
    {
        if (type.IsInstanceOfType(name))
        {
            return name;
        }

        if (type == typeof(DateTime))
        {
            return DateTime.Parse(name, CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind);
        }

        if (type.IsEnum)
        {
            return Enum.TryParse(type, name, ignoreCase: true, out object? member)
                ? member
                : throw new InvalidOperationException(
                    $"A stored dictionary has the key {name}, which the enum {type} lacks. Run the version that has this member."
                );
        }

        bool usesConverter = type != typeof(char) && _converter.CanConvertFrom(typeof(string));
        object key = (usesConverter ? _converter.ConvertFromInvariantString(name) : new JValue(name).ToObject(type))!;

        // A version with texts as keys may have stored "007", which the next write would change.
        return Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.UInt64 && NameOf(key) != name
            ? throw new InvalidOperationException(
                $"A stored dictionary has a key that is no {type.Name}. Run the version that has written it."
            )
            : key;
    }
}
