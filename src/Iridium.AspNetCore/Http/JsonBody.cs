using System.Text.Json;
using System.Text.Unicode;
using Iridium.AspNetCore.Responses;

namespace Iridium.AspNetCore.Http;

/// <summary>Reads an untrusted JSON body within limits on size, depth and memory.</summary>
internal static class JsonBody
{
    /// <summary>Programs exchange data up to 64 deep, and a call adds a few levels.</summary>
    private const int MaxDepth = 48;

    /// <summary>Parsing a number takes quadratic time. CPython has the same limit.</summary>
    private const int MaxNumberLength = 4300;

    /// <summary>An estimate of memory: a value can become a dict.</summary>
    private const int CostOfValue = 128;

    /// <returns>Null if the body is empty.</returns>
    public static async Task<JsonDocument?> ReadAsync(ApiRequest request, BodyLimit? limit = null) =>
        await ReadTextAsync(request, limit) is { IsEmpty: false } text ? Parse(text) : null;

    /// <summary>Returns the body as UTF-8. It is empty or well-formed, but can repeat a property.</summary>
    public static async Task<ReadOnlyMemory<byte>> ReadTextAsync(ApiRequest request, BodyLimit? limit)
    {
        ReadOnlyMemory<byte> bytes = await request.ReadBytesAsync(limit);
        if (bytes.Span.StartsWith("\uFEFF"u8))
            bytes = bytes[3..];
        if (bytes.IsEmpty)
            return bytes;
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
        }
        catch (JsonException invalid)
        {
            throw Invalid(invalid);
        }
        RequestBody.Reserve(request.Ticket, CostOfValue * request.BodyValues);
        return bytes;
    }

    /// <exception cref="ApiProblem">The text repeats a property.</exception>
    public static JsonDocument Parse(ReadOnlyMemory<byte> text)
    {
        try
        {
            return JsonDocument.Parse(
                text,
                new JsonDocumentOptions { MaxDepth = MaxDepth, AllowDuplicateProperties = false }
            );
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            throw Invalid(invalid);
        }
    }

    /// <summary>Reads the body as the arguments of a call.</summary>
    public static async Task<JsonArguments> ReadArgumentsAsync(ApiRequest request, BodyLimit? limit = null)
    {
        using JsonDocument? body = await ReadAsync(request, limit);
        return new JsonArguments(body?.RootElement ?? default);
    }

    private static ApiProblem Invalid(Exception invalid)
    {
        string where = invalid is JsonException { LineNumber: { } line, BytePositionInLine: { } column }
            ? $" at line {line + 1}, byte {column + 1}"
            : "";
        return ApiProblem.BadRequest(
            $"The body is not valid JSON{where}: {ApiRequest.Shorten(invalid.Message.Split(" LineNumber:")[0], 300)}"
        );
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
                    nameof(IridiumApiOptions.MaxJsonValues),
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
}
