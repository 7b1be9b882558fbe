using System.Runtime.InteropServices;

namespace Lattice.Core.Storage;

/// <summary>
/// An open database. RocksDB crashes the process if it is closed while in use. A stopping node does not wait for all readers of a
/// snapshot, such as a backup or a comparison with other nodes. So the database stays open until the last of them is done.
/// </summary>
internal sealed class RocksDbHandle : SafeHandle
{
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public RocksDbHandle(nint db)
        : base(0, ownsHandle: true) => SetHandle(db);

    public override bool IsInvalid => handle == 0;

    public Task Closed => _closed.Task;

    /// <summary>Returns the database, which stays open until <see cref="EndUse"/>.</summary>
    /// <exception cref="ObjectDisposedException">The database is closed.</exception>
    public nint Use()
    {
        bool isUsed = false;
        DangerousAddRef(ref isUsed);
        return handle;
    }

    public void EndUse() => DangerousRelease();

    protected override bool ReleaseHandle()
    {
        RocksDbLibrary.Close(handle);
        _closed.SetResult();
        return true;
    }
}
