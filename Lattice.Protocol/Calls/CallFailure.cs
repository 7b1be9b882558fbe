using System.Text;
using Lattice.Grains;

namespace Lattice.Protocol.Calls;

/// <summary>
/// Transfers the exception of a failed call. The payload of the reply is the name of its type, and the client creates an
/// exception of the same type.
/// </summary>
internal static class CallFailure
{
    // Fits into the message field of a reply, whose length has 16 bits, even with three bytes for each character.
    private const int MaxMessageChars = 16 << 10;

    // Other types become an InvalidOperationException.
    private static readonly Dictionary<string, Func<string, Exception>> Types = new(StringComparer.Ordinal)
    {
        [nameof(TimeoutException)] = message => new TimeoutException(message),
        [nameof(ArgumentException)] = message => new ArgumentException(message),
        [nameof(NotSupportedException)] = message => new NotSupportedException(message),
        [nameof(OperationCanceledException)] = message => new OperationCanceledException(message),
    };

    /// <summary>Creates the reply for an exception.</summary>
    public static ShardReply ReplyOf(Exception failure) =>
        new()
        {
            Status = ShardStatus.OutcomeUnknown,
            Message = failure.Message.Length <= MaxMessageChars ? failure.Message : failure.Message[..MaxMessageChars],
            Payload = Encoding.UTF8.GetBytes(failure.GetType().Name),
        };

    /// <summary>Creates the exception for a reply.</summary>
    public static Exception ExceptionOf(ShardReply reply) =>
        Types.TryGetValue(Encoding.UTF8.GetString(reply.Payload.Span), out Func<string, Exception>? create)
            ? create(reply.Message)
            : new InvalidOperationException(reply.Message);
}
