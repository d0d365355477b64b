using Iridium.Palladium;

namespace Iridium.Actors.Client;

/// <summary>Counts the calls and events that no program has got, and that therefore leave no run or failure.</summary>
internal static class Rejections
{
    /// <param name="what">Such as "Call of cart.add()". Requests of one name are counted together.</param>
    /// <param name="error">Its outcome. Nothing is counted unless that is a rejection.</param>
    public static void CountRejection(this ClientContext context, string tenant, string what, Exception error)
    {
        if (ReasonOf(error) is { } reason && context.Node.Current is { } node)
            node.Tenants[tenant].Activity.AddRejection(what, reason, node.Clock.Now);
    }

    /// <remarks>A product's customers read it, so it has only messages about their own requests.</remarks>
    private static string? ReasonOf(Exception error) =>
        error switch
        {
            QuotaExceededException exceeded => $"The limit {exceeded.Limit} was reached.",
            PayloadTooLargeException => "It was too large.",
            TenantSuspendedException => "The account is suspended.",
            ProgramSuspendedException or ProgramFaultedException => "The program is suspended.",
            ProgramEndedException or ProgramRejectedException => "The program could not take it.",
            NodeUnavailableException or StoreUnavailableException => "The service was unavailable.",
            ArgumentException => error.Message.Split(" (Parameter '")[0],
            MissingFunctionException or ProgramNotFoundException or IdempotencyKeyConflictException => error.Message,
            _ => null,
        };
}
