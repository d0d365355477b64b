using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Testing;

/// <summary>Prepares an application's node for tests.</summary>
public static class IridiumTestingExtensions
{
    /// <summary>
    /// Keeps the node's store in memory, runs its programs in this process, and makes an <see cref="IridiumTestClock"/>
    /// the application's <see cref="TimeProvider"/>. Call it after the application's own registrations.
    /// </summary>
    /// <param name="services">The application's services. <c>UseCluster</c> has no effect on them.</param>
    /// <param name="startTime">The clock's first reading. The default is the current time.</param>
    /// <returns>The services.</returns>
    public static IServiceCollection AddIridiumTesting(
        this IServiceCollection services,
        DateTimeOffset? startTime = null
    )
    {
        services.AddIridium();
        services.PostConfigure<IridiumOptions>(options =>
        {
            options.Store.Location = ":memory:";
            options.Isolation.Default = TenantIsolation.InProcess.ToString();
            options.Isolation.Confinement = Confinement.Preferred;
            options.Isolation.KeepsSpare = false;
            // The server of a test has no address, and its client calls this one.
            if (options.Node.PublicUrl.Length == 0)
                options.Node.PublicUrl = "http://localhost";
        });
        // The address of a replica in production may not be one of this machine's.
        services.RemoveAll<ClusterAddress>();
        DateTimeOffset now = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        var time = new FakeTimeProvider(startTime?.ToUniversalTime() ?? now);
        return services
            .AddSingleton<TimeProvider>(time)
            .AddSingleton(provider => new IridiumTestClock(
                time,
                provider.GetRequiredService<ClientContext>(),
                provider.GetServices<IEventRelay>()
            ));
    }
}
