using Lattice.Orleans.States;

namespace Lattice.Orleans.Indexes;

/// <summary>An index as the application has declared it.</summary>
/// <param name="State">Type of the states.</param>
/// <param name="Name">Name of the index.</param>
/// <param name="ValueOf">Returns the encoded value of a state; null leaves the state out.</param>
/// <param name="Deserialize">Returns the state of stored bytes.</param>
internal sealed record IndexDefinition(
    Type State,
    string Name,
    Func<object, byte[]?> ValueOf,
    Func<StateRecords, ReadState, CancellationToken, ValueTask<object?>> Deserialize
)
{
    public required bool IsUnique { get; init; }

    public bool IsDescending { get; init; }

    public bool IsLocal { get; init; }

    /// <summary>Names of the encodings of its values. An untyped function may have several, or none that can be seen.</summary>
    public required string[] ValueTypes { get; init; }

    /// <summary>The hash of the function's code.</summary>
    public required string Code { get; init; }

    /// <summary>The application's name for the version of the function; null: its code counts.</summary>
    public string? Version { get; init; }

    /// <summary>Silos with the same text write the same entries.</summary>
    public string Function =>
        $"{Version ?? Code} {string.Join('|', ValueTypes)} {(IsDescending ? "descending" : "ascending")}{(IsLocal ? " local" : "")}";

    public static IndexDefinition Of<TState>(string name, Func<TState, IndexValue> value, bool unique)
    {
        var code = new FunctionCode(value);
        return new(typeof(TState), name, state => value((TState)state).Encode(), ReadAsync<TState>)
        {
            IsUnique = unique,
            ValueTypes = [.. code.ConvertedTypes.Select(type => IndexEncoding.Of(type).Name).Distinct().Order(StringComparer.Ordinal)],
            Code = code.Hash,
        };
    }

    public static IndexDefinition Of<TState, TValue>(GrainIndex<TState, TValue> index) =>
        new(typeof(TState), index.Name, state => index.Encoding.Encode(index.Value((TState)state)), ReadAsync<TState>)
        {
            IsUnique = index.IsUnique,
            IsDescending = index.IsDescending,
            IsLocal = index.IsLocal,
            ValueTypes = [index.Encoding.Name],
            Code = new FunctionCode(index.Value).Hash,
            Version = index.Version,
        };

    /// <summary>Encodes the value of an untyped lookup.</summary>
    /// <exception cref="ArgumentException">The index has values of another type.</exception>
    public byte[]? Encode(IndexValue value)
    {
        if (value.Text is not null && !IsIdOrItsText(value.Text))
        {
            RequireType(value.Type!);
        }

        return value.Encode();
    }

    /// <exception cref="ArgumentException">The index has values of another type.</exception>
    public void RequireType(IndexEncoding value)
    {
        if (ValueTypes.Length > 0 && !ValueTypes.Contains(value.Name))
        {
            throw new ArgumentException(
                $"The index {this} has values of the type '{string.Join("' or '", ValueTypes)}', but the lookup has one of the type "
                    + $"'{value.Name}'. Pass the type that the function of the index returns.",
                nameof(value)
            );
        }
    }

    public override string ToString() => $"'{Name}' of {State.Name}";

    private static async ValueTask<object?> ReadAsync<TState>(StateRecords states, ReadState state, CancellationToken cancellation) =>
        await states.DeserializeAsync<TState>(state, cancellation).ConfigureAwait(false);

    /// <summary>A Guid is stored as its text, so either finds the other.</summary>
    private bool IsIdOrItsText(string text) =>
        (ValueTypes.Contains(IndexEncoding.Id.Name) || ValueTypes.Contains(IndexEncoding.Text.Name))
        && Guid.TryParse(text, out Guid id)
        && id.ToString() == text;
}
