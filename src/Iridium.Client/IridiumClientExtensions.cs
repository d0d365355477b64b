using Iridium.Client.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Iridium.Actors;

/// <summary>Where and how an <see cref="IIridiumClient"/> reaches the HTTP API.</summary>
public sealed class IridiumClientOptions
{
    /// <summary>
    /// The URL of a load balancer, or of each of several nodes of one cluster. A URL without a path gets <c>/api</c>.
    /// The client uses one until it fails, and then the next.
    /// </summary>
    public IList<Uri> Addresses { get; } = [];

    /// <summary>The bearer token. To send one that changes, leave this null and add a message handler.</summary>
    public string? Token { get; set; }

    /// <summary>The tenant of the registered client. A token that is bound to a tenant needs that one here.</summary>
    public string Tenant { get; set; } = ProgramId.DefaultTenant;

    /// <summary>
    /// How long an operation waits and retries, unless <see cref="CallOptions.Timeout"/> is set. The default is 30 s.
    /// </summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(30);
}

/// <summary>Adds a client of Iridium's HTTP API to an application that is not a node.</summary>
public static class IridiumClientExtensions
{
    /// <summary>Registers an <see cref="IIridiumClient"/> that uses HTTP.</summary>
    /// <remarks>
    /// It throws what a node's client throws, and <see cref="UnauthorizedAccessException"/> if the token is rejected
    /// or lacks a role. It retries by itself, and gives each call an idempotency key, so that none runs twice.
    /// A response can have 256 MiB. To change that, set <see cref="HttpClient.MaxResponseContentBufferSize"/>.
    /// </remarks>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Sets the options, which are validated when the host starts.</param>
    /// <returns>The builder of the <see cref="HttpClient"/>, for message handlers and certificates.</returns>
    public static IHttpClientBuilder AddIridiumClient(
        this IServiceCollection services,
        Action<IridiumClientOptions> configure
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        services
            .AddOptions<IridiumClientOptions>()
            .Configure(configure)
            .Validate(
                options =>
                    options.Addresses.Count > 0 && options.Addresses.All(url => ApiClient.AddressOf(url) is not null),
                "IridiumClientOptions.Addresses needs one or more URLs such as https://iridium.example.com/api."
            )
            .Validate(
                options => options.Timeout is { Ticks: > 0, Days: 0 },
                "IridiumClientOptions.Timeout must be above zero, and less than a day."
            )
            .ValidateOnStart();
        services.AddSingleton<ApiConnection>();
        services.AddSingleton<IIridiumClient>(provider => new HttpIridiumClient(
            provider.GetRequiredService<ApiConnection>(),
            OptionsOf(provider).Tenant
        ));
        return services
            .AddHttpClient(ApiConnection.ClientName, http =>
            {
                http.Timeout = Timeout.InfiniteTimeSpan;
                http.MaxResponseContentBufferSize = 256 << 20;
            })
            .ConfigurePrimaryHttpMessageHandler(provider => ApiClient.CreateHandler(OptionsOf(provider).Addresses));
    }

    private static IridiumClientOptions OptionsOf(IServiceProvider provider) =>
        provider.GetRequiredService<IOptions<IridiumClientOptions>>().Value;
}
