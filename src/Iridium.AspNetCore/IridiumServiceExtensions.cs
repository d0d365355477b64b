using System.Net;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Http;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Iridium.AspNetCore;

// Adds Iridium's authentication scheme, limits on connections and health check.
public static partial class IridiumWebExtensions
{
    /// <summary>
    /// Accepts the bearer tokens of <see cref="IIridiumTokens"/>. Once a token has been created, loopback requests need
    /// credentials too.
    /// </summary>
    /// <param name="builder">The result of <c>AddAuthentication()</c>.</param>
    /// <returns>The same builder.</returns>
    public static AuthenticationBuilder AddIridiumTokens(this AuthenticationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.TryAddSingleton<TokenCache>();
        builder.Services.Configure<AuthenticationOptions>(options =>
            options.AddScheme<TokenHandler>(IridiumAuthorization.TokenScheme, null)
        );
        return builder;
    }

    /// <summary>
    /// Keeps Kestrel's connections within half of the process's limit of open files, and shares them among tenants, so
    /// that no client can lock out the others or a health probe.
    /// </summary>
    /// <remarks>
    /// A connection is anonymous until Iridium has admitted one of its requests. An anonymous connection is closed
    /// after one response or 15 seconds, so serve the application's own long requests on another port.
    /// </remarks>
    /// <param name="services">The services of a web application that already has Kestrel.</param>
    /// <param name="appliesTo">Selects the addresses that Kestrel listens on; <see langword="null"/> for all.</param>
    /// <returns>The same services.</returns>
    public static IServiceCollection AddIridiumConnectionLimits(
        this IServiceCollection services,
        Func<EndPoint, bool>? appliesTo = null
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddSingleton(new ConnectionTable(ConnectionTable.OpenFileLimit, TimeProvider.System));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IStartupFilter, LimitedTransport.Middleware>());
        // Kestrel prefers the transport that was added last.
        return services.AddSingleton<IConnectionListenerFactory>(provider => new LimitedTransport(
            ActivatorUtilities.CreateInstance<SocketTransportFactory>(provider),
            provider.GetRequiredService<ConnectionTable>(),
            appliesTo ?? (_ => true)
        ));
    }

    /// <summary>
    /// Adds the check <c>iridium</c>, with the tag <c>ready</c>. It is unhealthy while the node cannot serve calls:
    /// while it starts, while it cannot reach its store, and while it drains. Use it for readiness, never for liveness.
    /// It is degraded while the node has a <see cref="NodeStatus.Warning"/>.
    /// </summary>
    /// <param name="builder">The result of <c>AddHealthChecks()</c>.</param>
    /// <returns>The same builder.</returns>
    public static IHealthChecksBuilder AddIridium(this IHealthChecksBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddHostedService<ReadinessWarmUp>();
        return builder.AddCheck<ReadinessCheck>("iridium", tags: ["ready"]);
    }

    /// <summary>
    /// A node warms up only when it is asked whether it is ready. Without this, the first probe would fail however late
    /// it came.
    /// </summary>
    private sealed class ReadinessWarmUp(IridiumCluster cluster) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken) =>
            await cluster.WaitUntilReadyAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private sealed class ReadinessCheck(IridiumCluster cluster) : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(
            HealthCheckContext context,
            CancellationToken cancellationToken = default
        ) =>
            Task.FromResult(
                cluster.Status switch
                {
                    { IsReady: false } status => new(context.Registration.FailureStatus, status.Reason),
                    { Warning: { } warning } => HealthCheckResult.Degraded(warning),
                    _ => HealthCheckResult.Healthy(),
                }
            );
    }
}
