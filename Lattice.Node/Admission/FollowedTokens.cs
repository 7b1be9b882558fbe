using Lattice.Core.Catalog;

namespace Lattice.Node.Admission;

/// <summary>Returns the token record of the primary that the node follows; null while it follows none.</summary>
internal delegate SystemValue? FollowedTokens();
