using System.Text.Json;
using Iridium.AspNetCore.Http;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>The body that completes a pending call. An approval needs no result.</summary>
internal sealed record PendingResult
{
    public JsonElement? Result { get; init; }
}

/// <summary>The body that fails a pending call.</summary>
internal sealed record PendingFailure
{
    public string Message { get; init; } = "";
}

/// <summary>Lists and decides pending calls.</summary>
internal static class PendingRoutes
{
    private const string Pending = "/pending/{id}";

    private static readonly ApiParameter Program = new(
        "program",
        "string",
        "Only the calls of this program, such as order/17."
    );

    public static ApiRoute[] All =>
        [
            Get("listPendingCalls", "/pending", IridiumRoles.Read | IridiumRoles.Approve)
                .WithSummary("Lists the host calls that wait for an approval or a callback, the oldest first.")
                .WithParameters(Program)
                .ReturnsPage(ListAsync, call => call.Id),
            Get("describePendingCall", Pending, IridiumRoles.Read | IridiumRoles.Approve)
                .WithSummary("Returns a pending call, with its decision if it has one.")
                .Returns(DescribeAsync),
            Post("completePendingCall", $"{Pending}/complete", IridiumRoles.Approve)
                .WithSummary("Approves a call, or supplies the result of a callback. A repeat gets 409.")
                .Accepts<PendingResult>()
                .Returns(CompleteAsync),
            Post("failPendingCall", $"{Pending}/fail", IridiumRoles.Approve)
                .WithSummary("Rejects a call, or fails a callback. The program gets an exception with the message.")
                .Accepts<PendingFailure>()
                .Returns(FailAsync),
        ];

    private static IAsyncEnumerable<PendingCall> ListAsync(ApiRequest request)
    {
        var query = new PendingCallQuery { Program = request.Text(Program), After = request.Text(Page.After) };
        return request.Client.PendingCalls.ListAsync(query, request.Cancellation);
    }

    private static async Task<PendingCall> DescribeAsync(ApiRequest request)
    {
        string id = request.Segment("id");
        return await request.Client.PendingCalls.GetAsync(id, request.Cancellation)
            ?? throw new PendingCallNotFoundException(
                $"The tenant '{request.Client.Tenant}' has no pending call '{ApiRequest.Shorten(id)}'."
            );
    }

    private static async Task<PendingCall> CompleteAsync(ApiRequest request)
    {
        PendingResult body = await request.ReadAsync(whenEmpty: new PendingResult());
        IIridiumPendingCalls calls = request.Client.PendingCalls;
        string id = request.Segment("id");
        return await calls.CompleteAsync(id, body.Result, request.Caller.Name, request.Cancellation);
    }

    private static async Task<PendingCall> FailAsync(ApiRequest request)
    {
        PendingFailure body = await request.ReadAsync(whenEmpty: new PendingFailure());
        IIridiumPendingCalls calls = request.Client.PendingCalls;
        string id = request.Segment("id");
        return await calls.FailAsync(id, body.Message, request.Caller.Name, request.Cancellation);
    }
}
