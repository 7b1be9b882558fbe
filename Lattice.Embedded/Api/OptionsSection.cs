namespace Lattice.Silo.Embedding;

/// <summary>
/// Settings of one table of the configuration file, with the same names and values. A setting that is null has the file's default.
/// </summary>
public abstract class OptionsSection
{
    private protected OptionsSection() { }
}
