namespace Lattice.Client.Core.Applications;

/// <summary>
/// Version of the formats of all records. A format may get new optional fields without a new version. It gets a new version if earlier
/// releases would misread it.
/// </summary>
internal static class RecordFormat
{
    public const int Current = 1;

    /// <summary>Checks that this release can read a record.</summary>
    /// <exception cref="NotSupportedException">A later release has written the record.</exception>
    public static void Check(int format, string record, int newest = Current)
    {
        if (format > newest)
        {
            throw new NotSupportedException(
                $"{record} was written by a later release of Lattice.Orleans (format {format}). Update Lattice.Orleans in this application."
            );
        }
    }
}
