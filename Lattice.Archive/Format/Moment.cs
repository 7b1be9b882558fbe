using System.Globalization;

namespace Lattice.Archive.Format;

/// <summary>Times of the archive: milliseconds since 1970, shown in UTC.</summary>
public static class Moment
{
    public static ulong Of(DateTimeOffset time) => (ulong)Math.Max(0, time.ToUnixTimeMilliseconds());

    public static DateTimeOffset ToTime(ulong ms) =>
        DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Min(ms, Of(DateTimeOffset.MaxValue)));

    /// <summary>In a form that <c>--at</c> accepts.</summary>
    public static string Text(ulong ms) => ToTime(ms).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public static ulong Before(ulong ms, TimeSpan time) => ms - Math.Min(ms, (ulong)time.TotalMilliseconds);
}
