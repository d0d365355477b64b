using Microsoft.Extensions.Options;

namespace Iridium.AspNetCore;

/// <summary>
/// Limits and access settings of the HTTP API, the dashboard and MCP. Set them with
/// <c>services.Configure&lt;IridiumApiOptions&gt;(…)</c>.
/// </summary>
public sealed class IridiumApiOptions
{
    /// <summary>
    /// Whether loopback requests need credentials even though no authorization is configured and no token exists.
    /// </summary>
    public bool RequireAuthentication { get; set; }

    /// <summary>
    /// Other origins whose pages may send requests, such as <c>https://app.example.com</c>. They also need the host's
    /// CORS policy.
    /// </summary>
    public IList<string> AllowedOrigins { get; } = [];

    /// <summary>The size of a request's body, in bytes. A larger one gets 413. The default is 16 MiB.</summary>
    public int MaxBodyBytes { get; set; } = 16 << 20;

    /// <summary>
    /// The largest body that the use of a link can have, in bytes. The default is 32 KiB. A larger one gets 413.
    /// </summary>
    public int MaxLinkBodyBytes { get; set; } = 32 << 10;

    /// <summary>
    /// How often one link can call its function in a minute, on each node. The default is 120, which can all come at
    /// once. A further use gets 429.
    /// </summary>
    public int MaxLinkUsesPerMinute { get; set; } = 120;

    /// <summary>
    /// The size of the main module and the <c>modules</c> of a deploy with their paths, in bytes. Larger ones get 413.
    /// The default is 2 MiB.
    /// </summary>
    public int MaxSourceBytes { get; set; } = 2 << 20;

    /// <summary>
    /// The size of the body of a deploy or a plan, in bytes. Its packages and data files are in Base64, which makes
    /// them a third larger. A larger body gets 413. The default is 128 MiB, or a twenty-fourth of the process's memory
    /// limit if that is less.
    /// </summary>
    public int MaxDeployBytes { get; set; } =
        (int)Math.Min(128 << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 24);

    /// <summary>
    /// The number of JSON values and keys in a body. A body with more gets 413. The default is 1,000,000.
    /// </summary>
    public int MaxJsonValues { get; set; } = 1_000_000;

    /// <summary>
    /// The estimated memory that all large bodies, and the responses that wait for their clients, may use together. One
    /// tenant gets at most half of it, and further requests get 429. The default is 256 MiB, or an eighth of the
    /// process's memory limit if that is less.
    /// </summary>
    public long MaxBufferedBytes { get; set; } =
        Math.Min(256 << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8);

    /// <summary>The requests and event streams in flight. Further ones get 429. The default is 8,000.</summary>
    public int MaxConcurrentRequests { get; set; } = 8000;

    /// <summary>The same limit for one tenant. The default is 2,000.</summary>
    public int MaxConcurrentRequestsPerTenant { get; set; } = 2000;

    /// <summary>
    /// The time for reading and handling a request, not counting the wait for a call's result, and for each write. The
    /// default is 60 seconds.
    /// </summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(60);

    /// <exception cref="OptionsValidationException">A limit is out of range.</exception>
    internal IridiumApiOptions Validate() =>
        this is { MaxBodyBytes: > 0, MaxSourceBytes: > 0, MaxDeployBytes: > 0, MaxJsonValues: > 0 }
        && this is { MaxBufferedBytes: > 0, MaxConcurrentRequests: > 0, MaxConcurrentRequestsPerTenant: > 0 }
        && this is { MaxLinkBodyBytes: > 0, MaxLinkUsesPerMinute: > 0 }
        && RequestTimeout is { Ticks: > 0, TotalDays: <= 1 }
            ? this
            : throw new OptionsValidationException(
                Options.DefaultName,
                typeof(IridiumApiOptions),
                ["Every limit of IridiumApiOptions must be above zero, and RequestTimeout at most a day."]
            );
}
