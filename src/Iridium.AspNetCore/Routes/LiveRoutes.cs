using System.Text.Json;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Runtime.Programs;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>Live queries, as server-sent events.</summary>
/// <remarks>
/// A browser connects again whenever a stream ends, and sends the last id. That names the instance, so that a later
/// one is not followed. After the event <c>end</c>, the id gets the 204 by which the browser stops.
/// </remarks>
internal static class LiveRoutes
{
    private const string EndedId = "end";

    private const string IdPrefix = "instance-";

    /// <summary>An expression of an instance is popular once it has this many followers on the node.</summary>
    private const int PopularFollowers = 10;

    private static readonly ApiParameter Expression = new("expression", "string", "The Python expression to follow.");

    private static readonly ApiParameter LastEventId = new(
        "Last-Event-ID",
        "string",
        "The id of an earlier stream. If its instance has been deleted, the stream ends.",
        IsHeader: true
    );

    public static ApiRoute Follow { get; } =
        Get("follow", "/live/{deployment}[/{key}]", IridiumRoles.Read)
            .WithSummary(
                "Streams the value of a Python expression, at once and after each change, as 'value' and 'error' "
                    + "events."
            )
            .WithParameters(Expression, LastEventId)
            .Streams<JsonElement>(FollowAsync);

    /// <param name="expression">Null to send a different number after each change.</param>
    /// <param name="link">The link that has led here, which opens only its own instance; otherwise null.</param>
    public static async Task WriteAsync(
        ApiRequest request,
        ProgramId program,
        string? expression,
        LinkContent? link = null
    )
    {
        string? resumed = request.Text(LastEventId);
        if (resumed == EndedId)
        {
            request.Context.Response.StatusCode = StatusCodes.Status204NoContent;
            return;
        }
        // An id that no stream has sent names no instance, and so must not end this stream.
        if (resumed?.StartsWith(IdPrefix, StringComparison.Ordinal) != true)
            resumed = null;
        LiveQueries queries = request.Client.Context.LiveQueries;
        LiveTarget? target = await queries.FindAsync(program, request.Cancellation);
        if (link is not null && target is not null && !link.Opens(target.Instance, target.Run))
            target = null;
        if (target is null && resumed is null)
            throw new ProgramNotFoundException($"There is no program '{program}'.");
        string id = resumed ?? IdOf(target!);
        bool isDeleted = target is null || IdOf(target) != id;
        TakePlace(request, isPopular: !isDeleted && queries.CountFollowers(target!, expression) >= PopularFollowers);
        await EventStream.WriteMessagesAsync(
            request,
            stop => isDeleted ? AsyncEnumerable.Empty<LiveValue>() : queries.FollowAsync(target!, expression, stop),
            value =>
                value.Error is { } error
                    ? EventStream.Message("error", Describe(request, error).ToBody())
                    : value.Frame ??= EventStream.Frame("value", value.Json),
            opening: $":\nretry: {ApiProblem.ReconnectMilliseconds}{(isDeleted ? "" : $"\nid: {id}")}\n\n",
            closing: $":\nid: {EndedId}\n\n"
        );
    }

    private static string IdOf(LiveTarget target) => $"{IdPrefix}{target.Instance:x}.{target.Run}";

    private static ApiProblem Describe(ApiRequest request, Exception error) =>
        request.Guest?.Conceal(ApiProblem.From(error)!) ?? ApiProblem.From(error, showsState: true)!;

    private static async Task FollowAsync(ApiRequest request)
    {
        if (request.Text(Expression) is not { } expression || string.IsNullOrWhiteSpace(expression))
            throw ApiProblem.BadRequest("The parameter 'expression' is missing. Add one, such as ?expression=status.");
        ProgramHandle.CheckExpression(expression);
        await WriteAsync(request, (await ProgramRoutes.FindAsync(request)).Id, expression);
    }

    /// <summary>Followers have places of their own, so that a tenant's open pages cannot keep its calls out.</summary>
    /// <param name="isPopular">
    /// Whether it must leave the last tenth of them. Whoever has one link could otherwise lock out every other page.
    /// </param>
    private static void TakePlace(ApiRequest request, bool isPopular)
    {
        // The server keeps the headers and several copies of the URL as text, and followers are many.
        HttpRequest http = request.Context.Request;
        int url = $"{http.Path}{http.QueryString}".Length;
        request.Reserve(8L * url + 4L * http.Headers.Sum(one => one.Key.Length + $"{one.Value}".Length));
        IridiumApiOptions limits = request.Options;
        int places = limits.MaxFollowersPerTenant - (isPopular ? limits.MaxFollowersPerTenant / 10 : 0);
        if (request.Ticket.TryBecomeFollower(places, limits.MaxFollowers))
            return;
        throw ApiProblem.Overloaded(
            request.Ticket.Account.Followers >= places
                ? nameof(limits.MaxFollowersPerTenant)
                : nameof(limits.MaxFollowers),
            "Too many live queries are open on this node. Close some, or retry later."
        );
    }
}
