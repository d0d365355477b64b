using System.ComponentModel.DataAnnotations;

namespace Iridium.Actors;

/// <summary>Where the outside reaches the HTTP API, for the URLs of links and webhooks.</summary>
/// <remarks>
/// A recovered program can ask before the web server has its port. It then waits, instead of getting an error.
/// </remarks>
internal sealed class ApiAddress(NodeOptions options)
{
    private TaskCompletionSource<string?>? _server;
    private string _prefix = "/api";

    /// <summary>The path under which this process serves the API; null if it does not.</summary>
    public string? Prefix => _server is null ? null : _prefix;

    /// <summary>The path of the first dashboard of this process that shows drafts; null if there is none.</summary>
    public string? DashboardPrefix { get; set; }

    /// <summary>Announces that this process is going to serve the API. The first prefix counts.</summary>
    public void Expect(string prefix)
    {
        if (_server is not null)
            return;
        _prefix = $"/{prefix.Trim('/')}".TrimEnd('/');
        _server = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <param name="url">The server's own address; null if it listens on all interfaces, and so has no name.</param>
    public void Listen(string? url) => _server?.TrySetResult(url);

    /// <summary>Returns the API's URL without a final slash; null if it is neither configured nor known.</summary>
    public async Task<string?> FindAsync(CancellationToken cancellationToken) =>
        await FindServerAsync(cancellationToken).ConfigureAwait(false) is { } server
            ? server.TrimEnd('/') + _prefix
            : null;

    /// <summary>The same without the API's prefix.</summary>
    public Task<string?> FindServerAsync(CancellationToken cancellationToken) =>
        options.PublicUrl.Length > 0
            ? Task.FromResult<string?>(options.PublicUrl)
            : _server?.Task.WaitAsync(cancellationToken) ?? Task.FromResult<string?>(null);
}

/// <summary>Requires the form of <see cref="NodeOptions.PublicUrl"/>.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class PublicUrlAttribute : ValidationAttribute
{
    public PublicUrlAttribute() => ErrorMessage = "a URL without a query, such as https://iridium.example.com";

    public override bool IsValid(object? value) =>
        value is ""
        || (
            value is string text
            && text.AsSpan().IndexOfAny("?# ") < 0
            && Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
            && url is { Scheme: "http" or "https", UserInfo: "" }
        );
}
