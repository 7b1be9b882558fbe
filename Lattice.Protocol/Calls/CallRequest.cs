using System.Text;
using Lattice.Grains.Requests;

namespace Lattice.Protocol.Calls;

/// <summary>Payload of a request that makes one of the <see cref="AdminCalls"/>.</summary>
/// <param name="Name">Name of the call.</param>
/// <param name="Arguments">The encoded arguments.</param>
internal readonly record struct CallRequest(string Name, ReadOnlyMemory<byte> Arguments)
{
    /// <summary>Maximum size of the payload in bytes. Arguments are names, numbers and short texts.</summary>
    public const int MaxBytes = 64 << 10;

    public byte[] Encode()
    {
        byte[] name = Encoding.UTF8.GetBytes(Name);
        byte[] bytes = new byte[2 + name.Length + Arguments.Length];
        var writer = new FieldWriter(bytes);
        writer.Bytes16(name);
        writer.Raw(Arguments.Span);
        return bytes;
    }

    /// <exception cref="InvalidDataException">The payload is too large or truncated.</exception>
    public static CallRequest Decode(ReadOnlyMemory<byte> payload)
    {
        if (payload.Length > MaxBytes)
        {
            throw new InvalidDataException(TooLarge(payload.Length));
        }

        var reader = new FieldReader(payload);
        try
        {
            return new CallRequest(reader.Text16(), reader.Rest);
        }
        catch (WireFormatException e)
        {
            throw new InvalidDataException("The call is truncated. Nothing was done.", e);
        }
    }

    /// <summary>Describes the error if a payload is larger than <see cref="MaxBytes"/>.</summary>
    public static string TooLarge(int length) => $"The call has {length} bytes, but nodes accept at most {MaxBytes}. Nothing was done.";
}
