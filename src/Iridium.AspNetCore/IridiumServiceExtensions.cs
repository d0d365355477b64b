using Iridium.AspNetCore.Access;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Iridium.AspNetCore;

/// <summary>Adds Iridium's authentication scheme and health check.</summary>
public static class IridiumServiceExtensions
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
        builder.Services.TryAddSingleton<AuditLog>();
        builder.Services.Configure<AuthenticationOptions>(options =>
            options.AddScheme<TokenHandler>(IridiumAuthorization.TokenScheme, null)
        );
        return builder;
    }

    /// <summary>
    /// Adds the check <c>iridium</c>, with the tag <c>ready</c>. It is unhealthy while the node cannot serve calls:
    /// before it has joined its cluster, while it cannot reach its store, and while it drains. Use it for readiness,
    /// never for liveness.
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
    private sealed class ReadinessWarmUp(IIridiumCluster cluster) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken) =>
            await cluster.WaitUntilReadyAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private sealed class ReadinessCheck(IIridiumCluster cluster) : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(
            HealthCheckContext context,
            CancellationToken cancellationToken = default
        ) =>
            Task.FromResult(
                cluster.Status is { IsReady: false } status
                    ? new HealthCheckResult(context.Registration.FailureStatus, status.Reason)
                    : HealthCheckResult.Healthy()
            );
    }
}
