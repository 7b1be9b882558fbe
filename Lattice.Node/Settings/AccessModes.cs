namespace Lattice.Node.Settings;

/// <summary>Whom a node without tokens serves.</summary>
public static class AccessModes
{
    extension(SecuritySettings security)
    {
        /// <summary>Whether the node serves all machines and users without tokens.</summary>
        public bool IsInsecure => security.TokensFile.Length == 0 && security.AllowsInsecure;

        /// <summary>Whether the node has no tokens, and therefore serves only root and its own user on its machine.</summary>
        public bool ServesOnlyOwnUser => security.TokensFile.Length == 0 && !security.AllowsInsecure;
    }
}
