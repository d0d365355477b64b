using System.Threading.RateLimiting;
using Iridium.Actors.Client;
using Iridium.Actors.Node;
using Iridium.AspNetCore.Responses;
using Microsoft.Extensions.Options;

namespace Iridium.AspNetCore.Http;

/// <summary>
/// The one step that every request of the API, the dashboard and MCP passes before its body is read. It waits for the
/// tenant's turn, and charges the tenant for the node's time and memory until the response has been sent.
/// </summary>
/// <remarks>
/// It knows whom to charge, and nothing of how the sender was identified. The accounts belong to the node, so all
/// endpoints of an application share them.
/// </remarks>
internal sealed class Admission(IServiceProvider services)
{
    /// <summary>An estimate of the time that a rejection takes, most of it after its ticket has ended.</summary>
    private static readonly TimeSpan CostOfRejection = TimeSpan.FromMilliseconds(1);

    public IridiumApiOptions Options { get; } =
        services.GetRequiredService<IOptions<IridiumApiOptions>>().Value.Validate();

    /// <remarks>
    /// It is resolved on first use, because resolving it while routes are mapped could start the actor system too
    /// early. A web host apart from the node's own has only the client.
    /// </remarks>
    private ClientContext Node =>
        field ??= services.GetService<ClientContext>()
            ?? ((IridiumClient)services.GetRequiredService<IIridiumClient>()).Context;

    /// <param name="tenant">The tenant that is charged; null for an operator's request about the cluster.</param>
    /// <param name="isCostly">Whether the request compiles, replays or renders, so that only a few run at once.</param>
    /// <param name="serve">Reads the body, and writes the whole response.</param>
    /// <exception cref="ApiProblem">The request is over a limit.</exception>
    public async Task RunAsync(HttpContext context, string? tenant, bool isCostly, Func<RequestTicket, Task> serve)
    {
        RequestBudget budget = Node.Requests;
        RequestAccount account = Node.RequestsOf(tenant);
        account.CountRequest();
        ConnectionTable.Entry? connection = context.Features.Get<ConnectionTable.Entry>();
        connection?.IsBusy = true;
        connection?.AssignTo(account.Tenant);
        Stream response = context.Response.Body;
        try
        {
            if (!budget.TryEnter(account, Options.MaxConcurrentRequestsPerTenant, Options.MaxConcurrentRequests))
                throw TooMany(account);
            using var ticket = new RequestTicket(budget, account, Options.MaxBufferedBytes);
            CancellationToken aborted = context.RequestAborted;
            // The turn comes last. All that wait for a place would otherwise run on turns that they took long ago.
            using RateLimitLease? place = isCostly ? await TakePlaceAsync(account, aborted) : null;
            if (!account.HasTurn)
                await WaitAsync("NodeTime", ticket.TakeTurnAsync, aborted);
            ticket.Begin();
            context.Response.Body = new ChargedResponse(context, response, ticket);
            await serve(ticket);
        }
        catch (ApiProblem rejected) when (rejected.Limit is { } limit)
        {
            account.CountRejection(limit);
            await ChargeRejectionAsync(context, tenant);
            throw;
        }
        finally
        {
            context.Response.Body = response;
            connection?.IsBusy = false;
        }
    }

    /// <summary>Delays a rejection, or a client that retries at once would keep the node busy for free.</summary>
    public async Task ChargeRejectionAsync(HttpContext context, string? tenant)
    {
        RequestAccount account = Node.RequestsOf(tenant);
        Node.Requests.Spend(account, CostOfRejection);
        await Task.Delay(account.Time.Delay, Node.Time, context.RequestAborted);
    }

    private ApiProblem TooMany(RequestAccount account) =>
        ApiProblem.Overloaded(
            account.InFlight >= Options.MaxConcurrentRequestsPerTenant
                ? nameof(Options.MaxConcurrentRequestsPerTenant)
                : nameof(Options.MaxConcurrentRequests),
            "Too many requests are in flight. Retry later."
        );

    private async Task<RateLimitLease> TakePlaceAsync(RequestAccount account, CancellationToken aborted)
    {
        const string Limit = "MaxCostlyRequests";
        RateLimitLease? place = null;
        await WaitAsync(Limit, async patience => place = await account.Costly.AcquireAsync(1, patience), aborted);
        return place is { IsAcquired: true } ? place : throw TooManyWait(Limit);
    }

    private async Task WaitAsync(string limit, Func<CancellationToken, Task> wait, CancellationToken aborted)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        patience.CancelAfter(Options.RequestTimeout);
        try
        {
            await wait(patience.Token);
        }
        catch (OperationCanceledException) when (!aborted.IsCancellationRequested)
        {
            // The request has had no effect, which a timeout would not tell.
            throw TooManyWait(limit);
        }
    }

    private static ApiProblem TooManyWait(string limit) =>
        ApiProblem.Overloaded(limit, "Too many requests of this tenant wait for their turn. Send fewer at once.");
}
