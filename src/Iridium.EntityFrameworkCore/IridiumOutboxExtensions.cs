using System.Text.Json;
using Iridium.Client.Http;
using Iridium.Palladium;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Iridium.EntityFrameworkCore;

/// <summary>Publishes events, and records host calls, in the application's own transactions.</summary>
public static class IridiumOutboxExtensions
{
    /// <summary>
    /// Adds <see cref="OutboxEvent"/> and <see cref="SavedHostCall"/> to a context's model, and runs the relay that
    /// publishes its events. The relay has a health check, which is degraded while events cannot be published.
    /// </summary>
    /// <typeparam name="TContext">The context. It must take its options from dependency injection.</typeparam>
    /// <param name="builder">The result of <c>AddIridium</c>.</param>
    /// <param name="options">The settings; <see langword="null"/> for the defaults.</param>
    public static IIridiumBuilder UseOutbox<TContext>(this IIridiumBuilder builder, OutboxOptions? options = null)
        where TContext : DbContext
    {
        builder.Services.AddIridiumOutbox<TContext>(options);
        return builder;
    }

    /// <summary>Does what <see cref="UseOutbox"/> does, in an application that has <c>AddIridiumClient</c>.</summary>
    public static IServiceCollection AddIridiumOutbox<TContext>(
        this IServiceCollection services,
        OutboxOptions? options = null
    )
        where TContext : DbContext
    {
        options ??= new OutboxOptions();
        if (options is not { PollInterval: { Ticks: > 0, Days: 0 }, KeyRetention: { Ticks: > 0, Days: <= 36_500 } })
            throw new ArgumentException("PollInterval must be below a day, KeyRetention 100 years, and both above 0.");
        object key = typeof(TContext);
        // Of several registrations, the last one's options apply, as a test needs.
        bool isRegistered = services.Any(one => one.ServiceType == typeof(OutboxRelay) && Equals(one.ServiceKey, key));
        services.AddKeyedSingleton(key, (all, _) => ActivatorUtilities.CreateInstance<OutboxRelay>(all, key, options));
        if (isRegistered)
            return services;
        Func<IServiceProvider, OutboxRelay> relay = all => all.GetRequiredKeyedService<OutboxRelay>(key);
        var check = new HealthCheckRegistration($"iridium-outbox-{typeof(TContext).Name}", relay, null, null);
        return services
            .ConfigureDbContext<TContext>((all, db) => db.UseIridiumOutbox().AddInterceptors(relay(all).Watcher))
            .AddSingleton<IHostedService>(relay)
            .AddSingleton<IEventRelay>(relay)
            .Configure<HealthCheckServiceOptions>(health => health.Registrations.Add(check));
    }

    /// <summary>Adds the entities to a context that is created by hand, as in a design-time factory.</summary>
    public static DbContextOptionsBuilder UseIridiumOutbox(this DbContextOptionsBuilder builder)
    {
        ((IDbContextOptionsBuilderInfrastructure)builder).AddOrUpdateExtension(new OutboxModel());
        return builder;
    }

    /// <summary>Adds an event to the context. It is published if, and only if, <c>SaveChanges</c> commits it.</summary>
    /// <param name="tenant">The tenant whose handlers get it.</param>
    /// <param name="data">Its data, which is copied now. <c>AddEvent</c> must have declared its class once.</param>
    /// <param name="subject">What it is about, such as <c>ticket-7</c>.</param>
    /// <exception cref="ArgumentException">The event is invalid. The context is unchanged.</exception>
    /// <exception cref="PayloadTooLargeException">Its data is too large.</exception>
    public static void Publish(this DbContext db, string tenant, object data, string? subject = null)
    {
        ArgumentNullException.ThrowIfNull(data);
        string[] types = [.. from one in db.Declarations().Types where one.Data == data.GetType() select one.Type];
        if (types is not [string type])
            throw new ArgumentException(
                $"{data.GetType().Name} is the data of {types.Length} types of events. Declare one with "
                    + $"AddEvent<{data.GetType().Name}>(\"type\"), or publish an {nameof(IridiumEvent)}.",
                nameof(data)
            );
        db.Publish(tenant, new IridiumEvent(type, data) { Subject = subject });
    }

    /// <summary>Adds an event of any type to the context. It is published if <c>SaveChanges</c> commits it.</summary>
    /// <inheritdoc cref="Publish(DbContext, string, object, string)" path="/exception"/>
    public static void Publish(this DbContext db, string tenant, IridiumEvent published)
    {
        Names.ValidateTenant(tenant, nameof(tenant));
        int bytes = IridiumEvent.ValidateAndSerialize(published)?.Length ?? ((byte[])published.Data!).Length;
        if (db.Declarations().MaxDataBytes is { } limit && bytes > limit)
            throw new PayloadTooLargeException(
                $"The event's data is {bytes:N0} bytes; the limit is {limit:N0} (iridium.limits.max-payload-bytes)."
            );
        EventBody body = EventBody.Of(published with { Time = published.Time ?? db.Now() });
        var row = new OutboxEvent
        {
            Tenant = tenant,
            Subject = published.Subject ?? "",
            EventId = published.Id,
            CloudEvent = JsonSerializer.Serialize(body, ClientJson.Options),
        };
        db.Table<OutboxEvent>().Add(row);
        db.Core()?.Interceptors?.OfType<CommitWatcher>().FirstOrDefault()?.Watch(db, tenant);
    }

    /// <summary>
    /// Commits a host function's changes together with its idempotency key. If that key is already committed, it
    /// changes nothing, and returns the earlier result.
    /// </summary>
    /// <typeparam name="T">The result, which is stored as JSON.</typeparam>
    /// <param name="db">A context that tracks no entities. It tracks none afterward, either.</param>
    /// <param name="key">The host function's parameter.</param>
    /// <param name="change">
    /// Loads and changes entities, and need not save them. It runs in a transaction, which an execution strategy can
    /// repeat, so it must have no other effect.
    /// </param>
    /// <param name="cancellationToken">Cancels the transaction.</param>
    public static Task<T> SaveOnceAsync<T>(
        this DbContext db,
        IdempotencyKey key,
        Func<Task<T>> change,
        CancellationToken cancellationToken = default
    ) => new OnceTransaction<T>(db, key.Id, change, cancellationToken).RunAsync();

    /// <inheritdoc cref="SaveOnceAsync{T}"/>
    public static Task SaveOnceAsync(
        this DbContext db,
        IdempotencyKey key,
        Func<Task> change,
        CancellationToken cancellationToken = default
    )
    {
        return db.SaveOnceAsync(key, ChangeAsync, cancellationToken);

        async Task<object?> ChangeAsync()
        {
            await change().ConfigureAwait(false);
            return null;
        }
    }
}
