using System.Runtime.InteropServices;

namespace Lattice.Core.Storage;

/// <summary>Reads several keys with one call, so that RocksDB visits each file once.</summary>
internal static unsafe class RocksDbMultiGet
{
    public static byte[]?[] Run(nint db, nint options, byte[][] keys)
    {
        int count = keys.Length;
        byte[] joined = [.. keys.SelectMany(key => key)];

        // Five arrays with an element for each key: its address and length, those of its value, and its error.
        nuint[] table = new nuint[5 * count];
        fixed (byte* first = joined)
        fixed (nuint* starts = table)
        {
            nuint* lengths = starts + count;
            byte** values = (byte**)(lengths + count);
            nuint* valueLengths = (nuint*)(values + count);
            byte** errors = (byte**)(valueLengths + count);
            for (int i = 0, offset = 0; i < count; offset += keys[i++].Length)
            {
                (starts[i], lengths[i]) = ((nuint)(RocksDbLibrary.AddressOf(first) + offset), (nuint)keys[i].Length);
            }

            RocksDbLibrary.MultiGet(db, options, (nuint)count, (byte**)starts, lengths, values, valueLengths, errors);
            return TakeResults(count, values, valueLengths, errors);
        }
    }

    private static byte[]?[] TakeResults(int count, byte** values, nuint* lengths, byte** errors)
    {
        byte[]?[] rows = new byte[count][];
        string? failure = null;
        for (int i = 0; i < count; i++)
        {
            rows[i] = values[i] == null ? null : new ReadOnlySpan<byte>(values[i], checked((int)lengths[i])).ToArray();
            failure ??= Marshal.PtrToStringUTF8((nint)errors[i]);
            RocksDbLibrary.Free(values[i]);
            RocksDbLibrary.Free(errors[i]);
        }

        return failure is null ? rows : throw RocksDbEngine.Translate("The state cannot be read", new RocksDbException(failure));
    }
}
