using System.ComponentModel;
using System.Globalization;
using System.Text.Json;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;

namespace Lattice.Silo.HttpApi;

/// <summary><c>/v1/records</c></summary>
internal static class RecordRoutes
{
    public const string ValueType = "application/octet-stream";
    public const string ExpiresHeader = "Lattice-Expires";

    private const int MaxDays = 365_000;
    private const int UsualLimit = 100;
    private const int MaxLimit = 1000;

    public static async Task GetAsync(
        ApiCall call,
        [Description(Parameters.Key)] string key,
        [FromQuery, Description(Parameters.Encoding)] string? encoding,
        [FromHeader(Name = "If-Match"), Description(Parameters.IfMatch)] string? ifMatch,
        [FromHeader(Name = "If-None-Match"), Description("The answer is 304 if the record has this revision.")] string? ifNoneMatch
    )
    {
        ReadOnlyMemory<byte> name = call.CheckKey(RequestTarget.Decode(key, encoding));
        if (await call.Client.GetAsync(name, cancellation: call.Aborted).ConfigureAwait(false) is not { } record)
        {
            // Not thrown, because a missing record is as usual as one that exists.
            await ApiCall
                .SendAsync(call.Http, Problems.NotApplied(StatusCodes.Status404NotFound, "not-found", "The record does not exist."))
                .ConfigureAwait(false);
            return;
        }

        if (ifMatch is not null && !Preconditions.Names(ifMatch, record.Revision))
        {
            await call.ReplyAsync(WriteAnswer.OfMismatch(record)).ConfigureAwait(false);
            return;
        }

        bool isKnown = ifNoneMatch is not null && Preconditions.Names(ifNoneMatch, record.Revision);
        HttpResponse response = call.Http.Response;
        response.Headers.ETag = Preconditions.TagOf(record.Revision);
        response.Headers[ExpiresHeader] = record.ExpiresAt?.UtcDateTime.ToString(
            "yyyy-MM-dd'T'HH:mm:ss.fff'Z'",
            CultureInfo.InvariantCulture
        );
        if (isKnown)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        await call.ReplyAsync(record.Value, ValueType).ConfigureAwait(false);
    }

    public static async Task PutAsync(
        ApiCall call,
        [Description(Parameters.Key)] string key,
        [FromQuery, Description(Parameters.Encoding)] string? encoding,
        [FromQuery, Description(Parameters.TimeToLive)] string? ttl,
        [FromQuery, Description("The record is deleted when this lease ends.")] string? lease,
        [FromHeader(Name = "If-Match"), Description(Parameters.IfMatch)] string? ifMatch,
        [FromHeader(Name = "If-None-Match"), Description("*: the record must not exist.")] string? ifNoneMatch
    )
    {
        if (ttl is not null && lease is not null)
        {
            throw new FormatException("A record has either a ttl or a lease. Remove one of them.");
        }

        ReadOnlyMemory<byte> name = call.CheckKey(RequestTarget.Decode(key, encoding));
        Condition[] conditions = Preconditions.OfWrite(name, ifMatch, ifNoneMatch);
        TimeSpan? timeToLive = ttl is null ? null : Parameters.ParseTimeToLive(ttl, MaxDays);
        ulong leaseId = lease is null ? 0 : LeaseText.Parse(lease);
        byte[] value = await call.ReadBodyAsync(call.Limits.MaxValueBytes).ConfigureAwait(false);
        Operation put = leaseId == 0 ? Operation.Put(name, value, timeToLive) : Operation.PutWithLease(name, value, leaseId);
        await IdempotentWrite.ServeAsync(call, value, WriteAsync, (revision, _) => Written(revision)).ConfigureAwait(false);

        async Task<WriteAnswer> WriteAsync(CommandRunner execute)
        {
            CommandResult result = await execute(new Command(conditions, [put]), TransactionBranch.Then).ConfigureAwait(false);
            return result.Status == CommandStatus.Done ? Written(result.Revision) : WriteAnswer.OfMismatch(result.Records[0]);
        }

        WriteAnswer Written(ulong revision) =>
            WriteAnswer.Of(RecordReport.Of(name.Span) with { Revision = revision }, RecordJson.ForHttp.RecordReport, revision);
    }

    public static async Task DeleteAsync(
        ApiCall call,
        [Description(Parameters.Key)] string key,
        [FromQuery, Description(Parameters.Encoding)] string? encoding,
        [FromHeader(Name = "If-Match"), Description(Parameters.IfMatch)] string? ifMatch
    )
    {
        ReadOnlyMemory<byte> name = call.CheckKey(RequestTarget.Decode(key, encoding));
        Condition[] conditions = Preconditions.OfWrite(name, ifMatch, call.Http.Request.Headers.IfNoneMatch);
        await IdempotentWrite
            .ServeAsync(call, body: [], WriteAsync, (revision, _) => LostAnswer.Of(isApplied: true, succeeded: null, revision))
            .ConfigureAwait(false);

        async Task<WriteAnswer> WriteAsync(CommandRunner execute)
        {
            CommandResult result = await execute(new Command(conditions, [Operation.Delete(name)]), TransactionBranch.Then)
                .ConfigureAwait(false);
            return result.Status == CommandStatus.Done ? Deleted(result.Records[0] is not null) : WriteAnswer.OfMismatch(result.Records[0]);
        }

        WriteAnswer Deleted(bool existed) =>
            WriteAnswer.Of(RecordReport.Of(name.Span) with { Deleted = existed }, RecordJson.ForHttp.RecordReport);
    }

    public static async Task ListAsync(
        ApiCall call,
        [FromQuery, Description(Parameters.Prefix)] string? prefix,
        [FromQuery, Description(Parameters.Encoding)] string? encoding,
        [FromQuery, Description("Maximum number of records, from 1 to 1,000. By default 100.")] int? limit,
        [FromQuery, Description("The continuation of the previous page.")] string? continuation,
        [FromQuery, Description("First key, inclusive, instead of a prefix.")] string? from,
        [FromQuery, Description("Last key, exclusive, instead of a prefix.")] string? to,
        [FromQuery, Description("true: the records have no values.")] bool? keysOnly
    )
    {
        if (limit is < 1 or > MaxLimit)
        {
            throw new FormatException($"limit has to be from 1 to {MaxLimit}. Read further records with the continuation.");
        }

        KeyRange range = (prefix, from ?? to) switch
        {
            (_, null) => KeyRange.Prefix(RequestTarget.Decode(prefix ?? "", encoding)),
            (null, _) => new KeyRange(RequestTarget.Decode(from ?? "", encoding), RequestTarget.Decode(to ?? "", encoding)),
            _ => throw new FormatException("A list has either a prefix, or 'from' and 'to'. Remove one of them."),
        };
        uint hash = (uint)HashCode.Combine(prefix, from, to, limit, keysOnly);
        await call.Lists.ServeAsync(call, hash, ReadAsync).ConfigureAwait(false);

        async Task<byte[]> ReadAsync()
        {
            try
            {
                RecordPageReport page = await RecordPageReport
                    .ReadAsync(call.Client, range, limit ?? UsualLimit, keysOnly == true, continuation, call.Aborted)
                    .ConfigureAwait(false);
                return JsonSerializer.SerializeToUtf8Bytes(page, RecordJson.ForHttp.RecordPageReport);
            }
            catch (ArgumentException e) when (e.ParamName == nameof(continuation))
            {
                throw new FormatException("The continuation is not from a page of these keys. Send it with the parameters of its list.", e);
            }
        }
    }
}
