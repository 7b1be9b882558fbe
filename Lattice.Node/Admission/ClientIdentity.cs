namespace Lattice.Node.Admission;

/// <summary>What a client has presented.</summary>
/// <param name="Token">Its token; null: none.</param>
/// <param name="Certificate">Common name of its verified certificate; null: none. It counts only without a token.</param>
/// <param name="Address">Its address, for the log.</param>
public sealed record ClientIdentity(string? Token, string? Certificate, string Address)
{
    /// <summary>Why the node does not serve the client, whatever its token; null if nothing speaks against it.</summary>
    public string? Refusal { get; init; }

    // The generated text would contain the token.
    public override string ToString() => Address;
}
