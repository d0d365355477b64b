using System.Threading.RateLimiting;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Tenants;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Responses;
using Microsoft.Extensions.Options;

namespace Iridium.AspNetCore.Http;

/// <summary>
/// The one step that every request of the API, the dashboard and MCP passes before its body is read. It waits for the
/// tenant's permit, and charges the tenant for the node's time and memory until the response has been sent.
/// </summary>
/// <remarks>
/// It knows whom to charge, and nothing of how the sender was identified. The accounts belong to the node, so all
/// endpoints of an application share them.
/// </remarks>
internal sealed class Admission(IServiceProvider services)
{
    private readonly TimeProvider _time = services.GetService<TimeProvider>() ?? TimeProvider.System;

    public IridiumApiOptions Options { get; } =
        services.GetRequiredService<IOptions<IridiumApiOptions>>().Value.Validate();

    /// <remarks>
    /// It is resolved on first use, because resolving it while routes are mapped could start the actor system too
    /// early. A web host apart from the node's own has only the client.
    /// </remarks>
    private ClientContext Node =>
        field ??= services.GetService<ClientContext>()
            ?? ((IridiumClient)services.GetRequiredService<IridiumClient>()).Context;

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
        RequestAudit? audit = context.Features.Get<RequestAudit>();
        try
        {
            if (!budget.TryEnter(account, Options.MaxConcurrentRequestsPerTenant, Options.MaxConcurrentRequests))
                throw TooMany(account);
            using var ticket = new RequestTicket(budget, account, Options.MaxBufferedBytes);
            CancellationToken aborted = context.RequestAborted;
            // The permit comes last. All that wait for a place would otherwise run on permits that they took long ago.
            using RateLimitLease? place = isCostly ? await TakePlaceAsync(account, aborted) : null;
            if (ticket.TakePermitAsync() is { IsCompleted: false } permit)
                await WaitAsync("NodeTime", permit.WaitAsync, aborted);
            using var abort = new ThrottledAbort(context, () => ThrottleAsync(account.Party, CancellationToken.None));
            ticket.Measure();
            context.Response.Body = new ChargedResponse(context, response, ticket, _time) { Audit = audit };
            AuditScope.Current = audit?.Scope;
            await serve(ticket);
            audit?.Complete();
        }
        catch (ApiProblem rejected) when (rejected.Limit is { } limit)
        {
            if (tenant is not null)
                Node.CountRejection(tenant, "HTTP request", new QuotaExceededException("") { Limit = limit });
            await RejectAsync(context, account, limit);
            throw;
        }
        finally
        {
            context.Response.Body = response;
            connection?.IsBusy = false;
        }
    }

    /// <summary>Finds the tenant of a request that has no token.</summary>
    /// <remarks>
    /// It takes no place, and only a rejection waits for a permit. Otherwise a flood of forged URLs would hold up the
    /// genuine ones.
    /// </remarks>
    /// <exception cref="ApiProblem">The request is rejected.</exception>
    public async Task<Guest> IdentifyAsync(HttpContext context, Func<HttpContext, Task<Guest>> identify)
    {
        try
        {
            return await identify(context).WaitAsync(Options.RequestTimeout, context.RequestAborted);
        }
        catch (Exception outage) when (outage is IridiumException or TimeoutException)
        {
            // The sender is unknown, and the message could name the store's host.
            await ThrottleAsync(context, tenant: null);
            throw ApiProblem.Unavailable("The URL cannot be checked at the moment. Retry later.");
        }
        catch (ApiProblem)
        {
            await ThrottleAsync(context, tenant: null);
            throw;
        }
    }

    /// <summary>Counts a request that is over a limit, and throttles it, whether or not it had been admitted.</summary>
    public Task RejectAsync(HttpContext context, RequestAccount account, string limit)
    {
        account.CountRejection(limit);
        return ThrottleAsync(account.Party, context.RequestAborted);
    }

    /// <summary>
    /// Has a request that is not admitted wait for a permit, such as one that is rejected. The permit lasts until it
    /// expires, or a client that retries at once would keep the node busy for free.
    /// </summary>
    /// <param name="tenant">Null if the sender has no identity.</param>
    public async Task ThrottleAsync(HttpContext context, string? tenant) =>
        await ThrottleAsync(
            tenant is null ? Node.Requests.Anonymous.Party : Node.RequestsOf(tenant).Party,
            context.RequestAborted
        );

    private async Task ThrottleAsync(RequestPermits.Party party, CancellationToken aborted)
    {
        RequestPermits permits = Node.Requests.Permits;
        var permit = new RequestPermits.Permit(party, meter: null);
        permits.NotePresence(party);
        Task started = permits.StartAsync(permit);
        await started.WaitAsync(aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!started.IsCompleted)
            permits.End(permit);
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
