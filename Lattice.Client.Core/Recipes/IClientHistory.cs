using Lattice.Protocol.Streams;

namespace Lattice.Client.Core.Recipes;

/// <summary>A client that knows the history of its cluster.</summary>
internal interface IClientHistory
{
    /// <summary>The history of the replies so far, or a later one.</summary>
    HistoryIds History { get; }

    static HistoryIds Of(ILatticeClient client) => (client as IClientHistory)?.History ?? HistoryIds.None;
}
