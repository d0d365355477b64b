using System.Text.Json;
using ModelContextProtocol.Protocol;

namespace Iridium.Mcp.Server;

/// <summary>Asks a client's user for approvals. Each is an elicitation, under the id of its pending call.</summary>
internal static class ApprovalRequests
{
    public static Dictionary<string, InputRequest> Of(IReadOnlyList<PendingCall> approvals) =>
        approvals.ToDictionary(
            approval => approval.Id,
            approval =>
                InputRequest.ForElicitation(
                    new ElicitRequestParams
                    {
                        // The description can be cut, and the user must see all arguments.
                        Message =
                            $"Allow this call of {approval.Function}?\n\n{approval.Description}\n\n"
                            + $"Arguments: {approval.Arguments.GetRawText()}",
                        RequestedSchema = new ElicitRequestParams.RequestSchema(),
                    }
                )
        );

    /// <summary>Applies the user's answers. Anything but accepting or declining leaves an approval pending.</summary>
    /// <returns>Whether the user has decided all of them.</returns>
    public static async Task<bool> ApplyAsync(
        CallerCalls calls,
        CallId id,
        IDictionary<string, InputResponse>? responses,
        CancellationToken cancellationToken
    )
    {
        bool areAllDecided = true;
        foreach ((string approval, InputResponse? response) in responses ?? new Dictionary<string, InputResponse>())
        {
            string? action = ActionOf(response);
            if (action is "accept" or "decline")
                await calls.DecideAsync(id, approval, action == "accept", cancellationToken).ConfigureAwait(false);
            else
                areAllDecided = false;
        }
        return areAllDecided;
    }

    private static string? ActionOf(InputResponse? response) =>
        response?.RawValue is { ValueKind: JsonValueKind.Object } answer
        && answer.TryGetProperty("action", out JsonElement action)
            ? action.ToString()
            : null;
}
