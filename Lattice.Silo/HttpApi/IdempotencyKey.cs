using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Lattice.Protocol.Requests;
using Microsoft.AspNetCore.Http;

namespace Lattice.Silo.HttpApi;

/// <summary>The header <c>Idempotency-Key</c> of a request.</summary>
/// <param name="Record">Key of its receipt. Each token has its own.</param>
/// <param name="Request">Hash of all that the request means.</param>
internal sealed record IdempotencyKey(byte[] Record, UInt128 Request)
{
    public const string Header = "Idempotency-Key";
    public const string Description = "A random text of up to 255 characters. Repetitions with it are executed once, for an hour.";

    private const int MaxLength = 255;

    /// <summary>Returns null if the request has no such header.</summary>
    /// <exception cref="FormatException">The header is invalid.</exception>
    /// <exception cref="ProblemException">The cluster cannot store receipts yet.</exception>
    public static IdempotencyKey? Of(ApiCall call, ReadOnlySpan<byte> body)
    {
        HttpRequest request = call.Http.Request;
        if (!request.Headers.TryGetValue(Header, out var values))
        {
            return null;
        }

        // The header's specification asks for quotes, and most clients send none.
        string text = values is [{ } only] ? only.Trim('"') : "";
        if (text.Length is 0 or > MaxLength)
        {
            throw new FormatException($"Send one {Header} of 1 to {MaxLength} characters, such as a random UUID.");
        }

        OwnerTag owner = call.Token is null ? default : OwnerTag.Of(call.Token.Name);
        return new IdempotencyKey(SystemKeys.Receipt(owner, Hash([call.Token?.Name, text], [])), Hash(MeaningOf(request), body));
    }

    private static string?[] MeaningOf(HttpRequest request) =>
        [
            request.Method,
            request.Path.Value,
            request.Headers.IfMatch,
            request.Headers.IfNoneMatch,
            .. request.Query.Select(parameter => $"{parameter.Key}={parameter.Value}").Order(StringComparer.Ordinal),
        ];

    private static UInt128 Hash(string?[] texts, ReadOnlySpan<byte> bytes)
    {
        // With the lengths, no other division of the same characters has this hash.
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(Encoding.UTF8.GetBytes($"{texts.Length};{string.Concat(texts.Select(text => $"{text?.Length}:{text}"))}"));
        hash.AppendData(bytes);
        return BinaryPrimitives.ReadUInt128BigEndian(hash.GetHashAndReset());
    }
}
