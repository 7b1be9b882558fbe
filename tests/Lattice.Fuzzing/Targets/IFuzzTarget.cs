namespace Lattice.Fuzzing.Targets;

/// <summary>A parser, together with what must hold for any input.</summary>
internal interface IFuzzTarget
{
    /// <summary>Returns valid inputs, from which the mutations begin.</summary>
    IEnumerable<byte[]> Examples();

    /// <summary>Parses an input. Throws if the parser fails in any other way than with its documented error.</summary>
    /// <returns>Whether the parser has accepted the input.</returns>
    bool Check(byte[] input);
}
