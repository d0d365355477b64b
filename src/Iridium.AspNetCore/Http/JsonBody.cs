using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using System.Text.Unicode;
using Iridium.AspNetCore.Responses;
using Microsoft.AspNetCore.Http.Features;

namespace Iridium.AspNetCore.Http;

/// <summary>Reads an untrusted JSON body within limits on size, depth and memory.</summary>
internal static class JsonBody
{
    /// <summary>Programs exchange data up to 64 deep, and a call adds a few levels.</summary>
    private const int MaxDepth = 48;

    /// <summary>Parsing a number takes quadratic time. CPython has the same limit.</summary>
    private const int MaxNumberLength = 4300;

    // Estimates of memory: a byte is buffered, decoded to UTF-16 and encoded for the call, and a value can become a
    // dict.
    private const int CostOfByte = 6;
    private const int CostOfValue = 128;

    /// <returns>Null if the body is empty.</returns>
    public static async Task<JsonDocument?> ReadAsync(ApiRequest request, int maxBytes)
    {
        ReadOnlyMemory<byte> bytes = await ReadBytesAsync(request, maxBytes);
        if (bytes.Span.StartsWith("\uFEFF"u8))
            bytes = bytes[3..];
        if (bytes.IsEmpty)
            return null;
        if (request.Context.Request is { ContentType: not null } http && !http.HasJsonContentType())
            throw new ApiProblem(
                415,
                "unsupported-media-type",
                "The body must be JSON. Send 'Content-Type: application/json', as 'curl --json' does."
            );
        if (!Utf8.IsValid(bytes.Span))
            throw ApiProblem.BadRequest("The body is not valid UTF-8.");
        try
        {
            request.BodyBytes = bytes.Length;
            request.BodyValues = CountValues(bytes.Span, request.Options.MaxJsonValues);
            request.Reserve(CostOfValue * request.BodyValues);
            return JsonDocument.Parse(
                bytes,
                new JsonDocumentOptions { MaxDepth = MaxDepth, AllowDuplicateProperties = false }
            );
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            string where = invalid is JsonException { LineNumber: { } line, BytePositionInLine: { } column }
                ? $" at line {line + 1}, byte {column + 1}"
                : "";
            throw ApiProblem.BadRequest(
                $"The body is not valid JSON{where}: "
                    + $"{ApiRequest.Shorten(invalid.Message.Split(" LineNumber:")[0], 300)}"
            );
        }
    }

    public static async Task<ReadOnlyMemory<byte>> ReadBytesAsync(ApiRequest request, int maxBytes)
    {
        HttpRequest http = request.Context.Request;
        if (http.ContentLength > maxBytes)
            throw TooLarge(maxBytes);
        // The server's own limit may be lower, and counts the framing of chunks too.
        if (request.Context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = 2L * maxBytes + 1024;
        // Bodies that grew side by side would exhaust the budget before any was complete.
        request.Reserve(CostOfByte * (http.ContentLength ?? 0));
        var body = new ArrayBufferWriter<byte>(Math.Max(1, (int)(http.ContentLength ?? 0)));
        // A read that ends with an exception leaves the server's reader in use, and the server logs an error when it
        // drains the body.
        using CancellationTokenRegistration deadline = request.Cancellation.Register(http.BodyReader.CancelPendingRead);
        try
        {
            for (bool isComplete = false; !isComplete; )
            {
                ReadResult read = await http.BodyReader.ReadAsync();
                isComplete = read.IsCompleted;
                try
                {
                    request.Cancellation.ThrowIfCancellationRequested();
                    if (body.WrittenCount + read.Buffer.Length > maxBytes)
                        throw TooLarge(maxBytes);
                    if (body.WrittenCount + read.Buffer.Length > (http.ContentLength ?? 0))
                        request.Reserve(CostOfByte * read.Buffer.Length);
                    foreach (ReadOnlyMemory<byte> segment in read.Buffer)
                        body.Write(segment.Span);
                }
                finally
                {
                    http.BodyReader.AdvanceTo(read.Buffer.End);
                }
            }
            return body.WrittenMemory;
        }
        catch (OperationCanceledException) when (!request.Context.RequestAborted.IsCancellationRequested)
        {
            throw new BadHttpRequestException("The body arrived too slowly.", StatusCodes.Status408RequestTimeout);
        }
        catch (IOException broken) when (broken is not BadHttpRequestException)
        {
            request.Context.Abort();
            throw ApiProblem.BadRequest($"The body could not be read: {broken.Message}");
        }
    }

    private static long CountValues(ReadOnlySpan<byte> json, int maxValues)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
        long count = 0;
        while (reader.Read())
        {
            if (reader.TokenType is JsonTokenType.EndArray or JsonTokenType.EndObject)
                continue;
            count++;
            if (count > maxValues)
                throw ApiProblem.TooLarge(
                    $"The body has more than {maxValues:N0} JSON values (IridiumApiOptions.MaxJsonValues). "
                        + $"Split it into several calls."
                );
            if (reader.TokenType == JsonTokenType.Number && reader.ValueSpan.Length > MaxNumberLength)
                throw ApiProblem.BadRequest(
                    $"The number at byte {reader.TokenStartIndex + 1} has more than {MaxNumberLength:N0} "
                        + $"digits. Send it as a string."
                );
        }
        return count;
    }

    private static ApiProblem TooLarge(int maxBytes) =>
        ApiProblem.TooLarge($"The body is larger than the limit of {maxBytes:N0} bytes. Send less at once.");
}
