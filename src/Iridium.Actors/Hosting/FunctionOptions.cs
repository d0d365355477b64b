using System.ComponentModel.DataAnnotations;

namespace Iridium.Actors;

/// <summary>Functions that programs may call beside those of the application, <see cref="IridiumOptions.Host"/>. All
/// are off until somebody allows them.</summary>
public sealed record FunctionOptions
{
    /// <summary>Whether there is the module <c>store</c>: values that the programs of a group share, on all
    /// nodes.</summary>
    public bool Store { get; set; }

    /// <summary>The module <c>http</c>.</summary>
    public HttpOptions Http { get; set; } = new();
}

/// <summary>What programs may fetch with the module <c>http</c>.</summary>
public sealed record HttpOptions
{
    /// <summary>The hosts that may be asked, separated by spaces: <c>api.example.com</c> at the usual ports,
    /// <c>example.com:8443</c> at this one, <c>*.example.com</c> for all within it. Empty: there is no module
    /// <c>http</c>.</summary>
    public string AllowedHosts { get; set; } = "";

    /// <summary>The longest answer, and the longest text that may be sent, in bytes.</summary>
    [Range(1, int.MaxValue)]
    public int MaxBytes { get; set; } = 1_000_000;

    /// <summary>How long a program waits for the whole of an answer, redirections included.</summary>
    [LengthOfTime]
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(10);
}
