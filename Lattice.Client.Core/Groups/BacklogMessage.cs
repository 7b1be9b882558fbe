namespace Lattice.Client.Core.Groups;

/// <summary>The error of a request that this client has not sent, because too many are ahead of it.</summary>
internal static class BacklogMessage
{
    public const string Text =
        "More requests wait than the cluster serves in time. Nothing was done. Repeat the request later, or make fewer at once.";
}
