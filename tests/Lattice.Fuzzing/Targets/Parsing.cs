namespace Lattice.Fuzzing.Targets;

internal static class Parsing
{
    /// <summary>Returns false if a parser throws its documented error. Any other exception passes.</summary>
    public static bool Accepts<TError>(Action parse)
        where TError : Exception
    {
        try
        {
            parse();
            return true;
        }
        catch (TError)
        {
            return false;
        }
    }
}
