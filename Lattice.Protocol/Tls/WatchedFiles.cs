using System.Security.Cryptography;

namespace Lattice.Protocol.Tls;

/// <summary>
/// Detects changes of small files such as certificates, keys and tokens. Thread-safe. Compares the content: Kubernetes mounts
/// secrets as symbolic links, whose time and length do not change with the target, and a copy may preserve both.
/// </summary>
/// <param name="time">Clock of the interval.</param>
/// <param name="interval">Minimum time between two checks.</param>
/// <param name="paths">Files to watch.</param>
internal sealed class WatchedFiles(TimeProvider time, TimeSpan interval, params string[] paths)
{
    private readonly Lock _gate = new();
    private byte[] _known = [];
    private long _dueAt = long.MinValue;

    /// <summary>
    /// Returns whether the files changed since the previous call; true on the first one. Read the files after this call: the next
    /// call then detects a change that happens in between.
    /// </summary>
    public bool HaveChanged()
    {
        if (time.GetTimestamp() < Interlocked.Read(ref _dueAt) || !_gate.TryEnter())
        {
            return false;
        }

        try
        {
            byte[] found = Fingerprint();
            bool changed = !found.AsSpan().SequenceEqual(_known);
            _known = found;
            Interlocked.Exchange(ref _dueAt, time.GetTimestamp() + (long)(interval.TotalSeconds * time.TimestampFrequency));
            return changed;
        }
        finally
        {
            _gate.Exit();
        }
    }

    private byte[] Fingerprint() => SHA256.HashData([.. paths.SelectMany(HashOf)]);

    private static byte[] HashOf(string path)
    {
        try
        {
            using FileStream file = File.OpenRead(path);
            return SHA256.HashData(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A missing or unreadable file is a state like any other. The code that reads the file reports the error.
            return new byte[SHA256.HashSizeInBytes];
        }
    }
}
