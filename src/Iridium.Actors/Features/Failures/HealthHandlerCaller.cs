using System.Text.Json;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Features.Events;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Features.Failures;

/// <summary>What <c>AddHealthEventHandler</c> has registered. It is a scoped service.</summary>
internal delegate Task HealthHandler(HealthEvent health, CancellationToken cancellationToken);

/// <summary>Gives rows of the inbox to the <see cref="HealthHandler"/>. It is thread-safe.</summary>
internal sealed class HealthHandlerCaller(
    IServiceProvider services,
    TimeSpan timeout,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>
    /// An outage fails the deployments of all tenants at once. Their handlers must not use up the application's
    /// database connections, of which Npgsql and SqlClient pool 100.
    /// </summary>
    private readonly FairSemaphore<string> _permits = new(16, permitsOfParty: 2);

    /// <returns>What a program would answer to a notice.</returns>
    public async Task<IResponse> CallAsync(InboxRow row)
    {
        using var permit = await _permits.TakeAsync(row.Target.Tenant).ConfigureAwait(false);
        using var patience = new CancellationTokenSource(timeout, time);
        CancellationToken token = patience.Token;
        try
        {
            // A handler that blocks must not hold the actor's thread. It is awaited even after its timeout, or a late
            // 'failing' could take effect after the 'recovered' that follows it.
            await Task.Run(() => HandleAsync(row, token), token).ConfigureAwait(false);
            return new Done();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            logger.OperationFailed(failure, $"Handling a health event of tenant {row.Target.Tenant}");
            return new Failed(FailureKind.Faulted, $"the application's handler has thrown {failure.GetType().Name}");
        }
    }

    private async Task HandleAsync(InboxRow row, CancellationToken cancellationToken)
    {
        StoredEvent stored = StoredEvent.Parser.ParseFrom(row.Payload);
        var health = new HealthEvent
        {
            Id = stored.Id,
            Type = stored.Type,
            Tenant = row.Target.Tenant,
            Deployment = stored.Subject.Length > 0 ? stored.Subject : null,
            Time = stored.At,
            Data = JsonElement.Parse(stored.Json.Span),
        };
        IridiumEvent.Ambient.Value = (stored.Depth + 1, Cause: null);
        AsyncServiceScope scope = services.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var handler = scope.ServiceProvider.GetRequiredService<HealthHandler>();
            await handler(health, cancellationToken).ConfigureAwait(false);
        }
    }
}
