namespace Lattice.Core.Tests.Disk;

/// <summary>Runs only on Linux.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class SkippableLinuxFactAttribute : FactAttribute
{
    public override string? Skip
    {
        get => OperatingSystem.IsLinux() ? null : "Linux only";
        set => throw new NotSupportedException();
    }
}
