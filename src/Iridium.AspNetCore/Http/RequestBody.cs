using System.Buffers;
using System.IO.Pipelines;
using Iridium.Actors.Engine.Tenants;
using Iridium.AspNetCore.Responses;
using Microsoft.AspNetCore.Http.Features;

namespace Iridium.AspNetCore.Http;

/// <summary>The size that a request's body can have.</summary>
/// <param name="Name">What an error calls the limit.</param>
internal sealed record BodyLimit(int MaxBytes, string Name = nameof(IridiumApiOptions.MaxBodyBytes));

/// <summary>Reads the body of an admitted request, and charges its memory to the tenant.</summary>
internal static class RequestBody
{
    /// <summary>An estimate of memory: a byte is buffered, decoded to UTF-16 and encoded for the call.</summary>
    private const int CostOfByte = 6;

    /// <param name="trustsLength">False for a stranger, who could hold memory by only announcing a body.</param>
    public static async Task<ReadOnlyMemory<byte>> ReadAsync(
        HttpContext context,
        RequestTicket ticket,
        BodyLimit limit,
        CancellationToken cancellationToken,
        bool trustsLength = true
    )
    {
        HttpRequest http = context.Request;
        if (http.ContentLength > limit.MaxBytes)
            throw TooLarge(limit);
        // The server's own limit may be lower, and counts the framing of chunks too.
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } server)
            server.MaxRequestBodySize = 2L * limit.MaxBytes + 1024;
        // Bodies that grew side by side would exhaust the budget before any was complete.
        long expected = trustsLength ? http.ContentLength ?? 0 : 0;
        Reserve(ticket, CostOfByte * expected);
        var body = new ArrayBufferWriter<byte>(Math.Max(1, (int)expected));
        // A read that ends with an exception leaves the server's reader in use, and the server logs an error when it
        // drains the body.
        using CancellationTokenRegistration deadline = cancellationToken.Register(http.BodyReader.CancelPendingRead);
        try
        {
            for (bool isComplete = false; !isComplete; )
            {
                ValueTask<ReadResult> reading = http.BodyReader.ReadAsync();
                if (!reading.IsCompleted)
                    ticket.ReleasePermit();
                ReadResult read = await reading;
                isComplete = read.IsCompleted;
                try
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    if (body.WrittenCount + read.Buffer.Length > limit.MaxBytes)
                        throw TooLarge(limit);
                    if (body.WrittenCount + read.Buffer.Length > expected)
                        Reserve(ticket, CostOfByte * read.Buffer.Length);
                    foreach (ReadOnlyMemory<byte> segment in read.Buffer)
                        body.Write(segment.Span);
                }
                finally
                {
                    http.BodyReader.AdvanceTo(read.Buffer.End);
                }
            }
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            throw new BadHttpRequestException("The body arrived too slowly.", StatusCodes.Status408RequestTimeout);
        }
        catch (IOException broken) when (broken is not BadHttpRequestException)
        {
            context.Abort();
            throw ApiProblem.BadRequest($"The body could not be read: {broken.Message}");
        }
        // Many bodies can become complete at once, long after their requests were admitted.
        await ticket.TakePermitAsync().WaitAsync(cancellationToken);
        return body.WrittenMemory;
    }

    /// <exception cref="ApiProblem">The budget is exhausted.</exception>
    public static void Reserve(RequestTicket ticket, long bytes)
    {
        if (!ticket.TryResize(ticket.Bytes + bytes))
            throw ApiProblem.Overloaded(
                nameof(IridiumApiOptions.MaxBufferedBytes),
                "The tenant's large requests and unread responses, or those of all tenants, leave no memory for this "
                    + "request. Retry later, or send fewer at once."
            );
    }

    private static ApiProblem TooLarge(BodyLimit limit) =>
        ApiProblem.TooLarge(
            limit.Name,
            $"The body is larger than {limit.MaxBytes:N0} bytes ({limit.Name}). Send less at once."
        );
}
