namespace Lattice.Core.Tests.Disk;

/// <summary>Runs only on Linux.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class SkippableLinuxFactAttribute : FactAttribute
{
    /// <summary>Whether the test is also skipped if temporary files are only in memory.</summary>
    public bool NeedsDisk { get; set; }

    public override string? Skip
    {
        get =>
            !OperatingSystem.IsLinux() ? "Linux only"
            : NeedsDisk && new DriveInfo(Path.GetTempPath()).DriveFormat == "tmpfs" ? "TMPDIR is a tmpfs: choose a folder on a disk"
            : null;
        set => throw new NotSupportedException();
    }
}
