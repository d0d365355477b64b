using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using Iridium.Actors.Engine.Tenants;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Responses;
using Iridium.Palladium.Errors;
using Microsoft.AspNetCore.Http.Features;

namespace Iridium.AspNetCore.Http;

/// <summary>
/// An admitted request: its caller, its validated inputs, its deadline and its ticket.
/// </summary>
internal sealed class ApiRequest(
    HttpContext context,
    ApiRoute route,
    IridiumCaller caller,
    Guest? guest,
    IridiumClient client,
    IridiumApiOptions options,
    RequestTicket ticket
) : IDisposable
{
    private readonly CancellationTokenSource _deadline = CancellationTokenSource.CreateLinkedTokenSource(
        context.RequestAborted
    );

    public HttpContext Context => context;

    public IridiumCaller Caller => caller;

    /// <summary>The result of <see cref="ApiRoute.Identify"/>; null if the route needs a token.</summary>
    public Guest? Guest => guest;

    /// <summary>The client of the request's tenant.</summary>
    public IridiumClient Client => client;

    public IridiumApiOptions Options => options;

    public RequestTicket Ticket => ticket;

    public DateTimeOffset Now =>
        (context.RequestServices.GetService<TimeProvider>() ?? TimeProvider.System).GetUtcNow();

    /// <summary>Cancelled when the client disconnects or the deadline passes.</summary>
    public CancellationToken Cancellation => _deadline.Token;

    public RequestAudit Audit => context.Features.GetRequiredFeature<RequestAudit>();

    /// <summary>The size of the JSON body that has been read.</summary>
    public long BodyBytes { get; set; }

    /// <summary>The number of values and keys in that body.</summary>
    public long BodyValues { get; set; }

    /// <summary>The path under which the API is mounted.</summary>
    public string BasePath =>
        Context.Request.PathBase
        + string.Join('/', Context.Request.Path.ToUriComponent().TrimEnd('/').Split('/')[..^route.Pattern.Count('/')]);

    public string BaseUrl => $"{Context.Request.Scheme}://{Context.Request.Host}{BasePath}";

    /// <summary>Returns the API's URL as the outside knows it, or else as this request's sender does.</summary>
    public async Task<string> GetPublicUrlAsync() =>
        await Client.Context.Options.Node.Api.FindAsync(Cancellation) ?? BaseUrl;

    public static string Shorten(string text, int length = 80) => Excerpt.Of(text, length, "...");

    /// <summary>Returns the value of an enum that a text names, in any case.</summary>
    public static T Choose<T>(string text, string name, T[] values)
        where T : struct, Enum
    {
        int index = Array.FindIndex(values, value => text.Equals($"{value}", StringComparison.OrdinalIgnoreCase));
        return index >= 0
            ? values[index]
            : throw ApiProblem.BadRequest($"'{name}' must be one of {string.Join(", ", values).ToLowerInvariant()}.");
    }

    /// <param name="wait">How long the request means to wait, in addition to the usual time.</param>
    public void RenewDeadline(TimeSpan wait = default) => _deadline.CancelAfter(Options.RequestTimeout + wait);

    public void RemoveDeadline() => _deadline.CancelAfter(Timeout.InfiniteTimeSpan);

    /// <summary>
    /// Releases what parsing the body has taken, before the request waits. What remains is the encoded arguments.
    /// </summary>
    public void ReleaseParsed() => Ticket.TryResize(Math.Min(Ticket.Bytes, 2 * BodyBytes + 16 * BodyValues));

    /// <summary>A segment of the path; empty if the route has none of that name.</summary>
    public string Segment(string name)
    {
        if (Context.Request.RouteValues[name] is not string value)
            return "";
        if (!value.Contains('%'))
            return value;
        // The server decodes %25 but not %2F, so only the raw target tells the key "a/b" from the key "a%2Fb".
        string target = Context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        string[] raw = target.Split('?')[0].TrimEnd('/').Split('/');
        string[] pattern = route.Pattern.Split('/');
        string decoded = Uri.UnescapeDataString(
            raw.ElementAtOrDefault(^(pattern.Length - Array.IndexOf(pattern, $"{{{name}}}"))) ?? ""
        );
        return WithSlashes(decoded) == WithSlashes(value)
            ? decoded
            : throw ApiProblem.BadRequest("The path must not contain '.' or '..' segments.");

        static string WithSlashes(string text) => text.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
    }

    public string? Text(ApiParameter parameter) =>
        (parameter.IsHeader ? Context.Request.Headers[parameter.Name] : Context.Request.Query[parameter.Name]) switch
        {
            [] => null,
            [var only] => only,
            _ => throw ApiProblem.BadRequest($"'{parameter.Name}' must be given only once."),
        };

    public bool Flag(ApiParameter parameter) =>
        Text(parameter)?.ToLowerInvariant() switch
        {
            null or "false" => false,
            "" or "true" => true,
            _ => throw ApiProblem.BadRequest($"'{parameter.Name}' must be true or false."),
        };

    public long? Number(ApiParameter parameter, long min, long max) =>
        Text(parameter) is not { } text ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
        && number >= min
        && number <= max
            ? number
        : throw ApiProblem.BadRequest(
            $"'{parameter.Name}' must be an integer from {min} to {max}, not '{Shorten(text)}'."
        );

    public TimeSpan? Time(ApiParameter parameter, TimeSpan max) =>
        Text(parameter) is { } text ? Duration.Parse(text, parameter.Name, max) : null;

    /// <summary>Reads an ISO 8601 time, or a duration that is counted back from now.</summary>
    public DateTimeOffset? PastTime(ApiParameter parameter) => PastTime(parameter, Text(parameter));

    /// <inheritdoc cref="PastTime(ApiParameter)"/>
    public DateTimeOffset? PastTime(ApiParameter parameter, string? text)
    {
        if (text is null)
            return null;
        if (!text.Contains('-') && !text.Contains(':'))
            return Now - Duration.Parse(text, parameter.Name, Duration.Max);
        // A plus sign that was not escaped arrives as a space.
        string repaired = text.Contains('T') ? text.Replace(' ', '+') : text;
        const DateTimeStyles Utc = DateTimeStyles.AssumeUniversal;
        return DateTimeOffset.TryParse(repaired, CultureInfo.InvariantCulture, Utc, out var at)
            ? at
            : throw ApiProblem.BadRequest(
                $"'{parameter.Name}' must be a duration such as 2h, or a time such as 2030-01-31T10:00Z, "
                    + $"not '{Shorten(text)}'."
            );
    }

    /// <param name="limit">Null for <see cref="IridiumApiOptions.MaxBodyBytes"/>.</param>
    public Task<ReadOnlyMemory<byte>> ReadBytesAsync(BodyLimit? limit = null)
    {
        limit ??= new BodyLimit(Options.MaxBodyBytes);
        return Guest is null ? RequestBody.ReadAsync(Context, Ticket, limit, Cancellation) : ReadFromGuestAsync(limit);
    }

    /// <param name="whenEmpty">What an empty body stands for; null if a body is required.</param>
    public async Task<T> ReadAsync<T>(BodyLimit? limit = null, T? whenEmpty = default)
    {
        // A document rents an array as large as its text, and the pool would keep one of these for each thread.
        ReadOnlyMemory<byte> body = await JsonBody.ReadTextAsync(this, limit);
        if (body.IsEmpty && whenEmpty is not null)
            return whenEmpty;
        string problem = "must be a JSON object";
        try
        {
            if (body.Span.TrimStart(" \t\r\n"u8) is [(byte)'{', ..])
                return JsonSerializer.Deserialize<T>(body.Span, ApiJson.Options)!;
        }
        catch (JsonException invalid) when (invalid.Path == "$.isDurable")
        {
            throw ApiProblem.BadRequest("Every deployment is durable. Remove isDurable from the body.");
        }
        catch (JsonException invalid)
        {
            // This names a repeated property. The serializer's own message names .NET types.
            JsonBody.Parse(body).Dispose();
            problem = invalid.Path is null or "$"
                ? "lacks a required property"
                : $"has an unknown property or a value of the wrong type at {Shorten(invalid.Path)}";
        }
        IEnumerable<string> names = ApiJson
            .Options.GetTypeInfo(typeof(T))
            .Properties.Select(one => one.IsRequired ? $"{one.Name} (required)" : one.Name);
        string known = names.Any() ? $" Its properties are {string.Join(", ", names)}." : "";
        throw ApiProblem.BadRequest($"The body {problem}.{known}");
    }

    /// <remarks>Encoding a result without escapes would only copy it, through a much larger buffer.</remarks>
    public Task WriteAsync<T>(T value) =>
        WriteJsonAsync(
            value is JsonElement result && JsonMarshal.GetRawUtf8Value(result) is var raw && !raw.Contains((byte)'\\')
                ? raw.ToArray()
                : JsonSerializer.SerializeToUtf8Bytes(value, ApiJson.Options)
        );

    public Task WriteJsonAsync(byte[] json) => WriteBodyAsync(json, "application/json; charset=utf-8");

    public async Task WriteBodyAsync(byte[] body, string contentType)
    {
        // The body is no longer needed, and the response is charged as it is written.
        Ticket.TryResize(0);
        RenewDeadline();
        Context.Response.ContentType = contentType;
        Context.Response.ContentLength = body.Length;
        await Context.Response.Body.WriteAsync(body, Cancellation);
    }

    public void Dispose() => _deadline.Dispose();

    /// <summary>
    /// A stranger who has a link or a webhook's URL could hold all of the tenant's places or memory with bodies that
    /// never end. So the oldest ones give way, and one that arrives promptly gets through.
    /// </summary>
    private async Task<ReadOnlyMemory<byte>> ReadFromGuestAsync(BodyLimit limit)
    {
        var arriving = Ticket.Account.Arriving;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        lock (arriving)
        {
            while (
                arriving.Count > Options.MaxConcurrentRequestsPerTenant / 2
                || arriving.Sum(one => one.Ticket.Bytes) > Options.MaxBufferedBytes / 4
            )
            {
                CancellationTokenSource oldest = arriving[0].Stop;
                arriving.RemoveAt(0);
                oldest.Cancel();
            }
            arriving.Add((Ticket, stop));
        }
        try
        {
            return await RequestBody.ReadAsync(Context, Ticket, limit, stop.Token, trustsLength: false);
        }
        finally
        {
            lock (arriving)
                arriving.Remove((Ticket, stop));
        }
    }
}
