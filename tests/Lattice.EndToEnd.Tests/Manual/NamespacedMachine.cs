namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>A machine with the programs of this host and no service manager, for scripts and containers.</summary>
internal sealed class NamespacedMachine() : TestMachine("--mount", "--net", "--pid", "--fork", "--kill-child", "bash", "-ec", Preparation)
{
    private const string Preparation = """
        cd "$0"
        chmod a+rx .
        cp -a /etc .
        mkdir -p etc/lattice tmp root var/{lib,log,cache}/lattice var/{backups,tmp}
        # The host's /proc has the id that is valid outside.
        read -r init _ </proc/self/stat
        mount -t proc proc /proc
        for folder in etc usr/local/bin var root tmp; do mount --no-canonicalize --bind $folder /$folder; done
        echo "$init"
        read -r
        """;
}
