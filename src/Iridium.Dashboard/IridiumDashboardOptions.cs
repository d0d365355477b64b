using System.Text.RegularExpressions;

namespace Iridium.Dashboard;

/// <summary>Settings of one mounted dashboard.</summary>
public sealed partial class IridiumDashboardOptions
{
    /// <summary>Stands for the application's own origin in <see cref="FrameOrigins"/>.</summary>
    public const string OwnOrigin = "'self'";

    /// <summary>
    /// The pages that exist; by default, all. The addresses of the others and of their actions reply 404.
    /// </summary>
    public DashboardPages Pages { get; init; } = DashboardPages.All;

    /// <summary>Whether nobody can call, deploy or manage programs through it, whatever their roles are.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>
    /// Whether a visitor without credentials is asked for a bearer token, which the browser then keeps in a cookie. It
    /// is for hosts that have no login of their own.
    /// </summary>
    public bool AllowsTokenSignIn { get; init; }

    /// <summary>
    /// The origins whose pages can show the dashboard in a frame, such as <c>https://app.example.com</c> or
    /// <see cref="OwnOrigin"/>. By default, none can.
    /// </summary>
    public IReadOnlyList<string> FrameOrigins { get; init; } = [];

    /// <summary>The name in the header and in the title of each page; <see langword="null"/> for Iridium.</summary>
    public string? ProductName { get; init; }

    /// <summary>
    /// The image in the header and in the browser's tab: a path on the same host, such as <c>/logo.svg</c>, or an HTTP
    /// or HTTPS address. It is shown 24 pixels high. The default is Iridium's icon.
    /// </summary>
    public Uri? Logo { get; init; }

    /// <summary>
    /// The color of links, buttons and charts, as <c>#rrggbb</c>. Each theme lightens or darkens it as far as text
    /// needs to stay legible. The default is Iridium's violet.
    /// </summary>
    public string? AccentColor { get; init; }

    /// <summary>Says why the automations are not complete yet, as while the demo starts; null if they are.</summary>
    internal Func<string?> FindStartupNotice { get; init; } = () => null;

    /// <summary>A scheme, a host and a port. Anything more would change the meaning of a security policy.</summary>
    [GeneratedRegex(@"\Ahttps?://([A-Za-z0-9.-]+|\[[0-9A-Fa-f:]+\])(:[0-9]{1,5})?\z")]
    private static partial Regex Origin { get; }

    [GeneratedRegex(@"\A#[0-9A-Fa-f]{6}\z")]
    private static partial Regex Color { get; }

    /// <summary>The origin of the logo, if it is on another host; otherwise null.</summary>
    internal string? LogoOrigin => Logo is { IsAbsoluteUri: true } ? Logo.GetLeftPart(UriPartial.Authority) : null;

    /// <summary>Returns what is wrong with the settings; null if they are valid.</summary>
    internal string? FindProblem()
    {
        foreach (string? origin in FrameOrigins)
        {
            if (origin != OwnOrigin && !Origin.IsMatch(origin ?? ""))
                return $"FrameOrigins has '{origin}', which is not an origin. Give a scheme, a host and optionally a "
                    + "port, without a path or a wildcard, as in https://app.example.com.";
        }
        if (LogoOrigin is { } host && !Origin.IsMatch(host))
            return $"The Logo '{Logo}' is not an HTTP or HTTPS address. For a path, use UriKind.Relative.";
        if (AccentColor is not null && !Color.IsMatch(AccentColor))
            return $"The AccentColor '{AccentColor}' is not a color such as #0b7a5c.";
        return ProductName?.Trim() == "" ? "The ProductName is empty. Leave it null for the default." : null;
    }
}
