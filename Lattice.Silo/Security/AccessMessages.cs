using Lattice.Node.Admission;

namespace Lattice.Silo.Security;

/// <summary>
/// Reserves the words "denied" and "unauthorized" for rejected access, because operators search the log for them. Only
/// <see cref="AccessLog"/> and rejected fault injections may use them. In other messages, for example about files and databases,
/// they are replaced; otherwise, these would look like an attack.
/// </summary>
internal static class AccessMessages
{
    private static readonly string[] Owners = [.. AccessLog.CategoriesOfRefusals];

    /// <summary>Returns the text as it may appear in a log line of the category.</summary>
    public static string ForLog(string category, string text) => Owners.Contains(category) ? text : Elsewhere(text);

    /// <summary>Replaces the reserved words.</summary>
    public static string Elsewhere(string text) =>
        text.Replace("denied", "not permitted", StringComparison.OrdinalIgnoreCase)
            .Replace("unauthorized", "NotPermitted", StringComparison.OrdinalIgnoreCase);
}
