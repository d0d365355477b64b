using System.Text.Json;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Client.Http;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>Asks hooks.</summary>
internal static class HookRoutes
{
    public static ApiRoute[] All =>
        [
            Post("askHook", "/ask/{hook}", IridiumRoles.Call)
                .WithSummary(
                    "Asks each deployment that has a function for a hook, and returns their answers and failures. "
                        + "It also takes an array of up to 1,000 requests, for which it returns an array."
                )
                .AsTraffic()
                .Accepts<AskBody>()
                .Writes<HookResult<JsonElement>>(AskAsync),
        ];

    private static async Task AskAsync(ApiRequest request)
    {
        using JsonDocument? document = await JsonBody.ReadAsync(request);
        JsonElement body = document?.RootElement ?? JsonElement.Parse("{}");
        bool isArray = body.ValueKind == JsonValueKind.Array;
        HookRequest[] requests = isArray ? [.. body.EnumerateArray().Select(ToRequest)] : [ToRequest(body)];
        request.RenewDeadline(HookRequest.MaxTimeout);
        var results = await request.Client.AskAllAsync<JsonElement>(
            request.Segment("hook"),
            requests,
            request.Cancellation
        );
        await (isArray ? request.WriteAsync(results) : request.WriteAsync(results[0]));
    }

    private static HookRequest ToRequest(JsonElement json)
    {
        AskBody? body = null;
        try
        {
            body = json.Deserialize<AskBody>(ApiJson.Options);
        }
        catch (JsonException)
        {
            // The message below says more than the serializer's.
        }
        if (body is null)
            throw ApiProblem.BadRequest(
                """A request is an object with no properties but "data", and the strings "subject" and "timeout"."""
            );
        return new HookRequest(body.Data)
        {
            Subject = body.Subject,
            Timeout = body.Timeout is { } text ? Duration.Parse(text, "timeout", Duration.Max) : null,
        };
    }
}
