using System.Diagnostics.CodeAnalysis;

namespace Iridium.Actors.Engine.Diagnostics;

/// <summary>Says for whom the calling code acts. It flows with the execution context.</summary>
/// <param name="caller">The identity, as the audit log names it.</param>
internal sealed class AuditScope(string caller)
{
    private static readonly AsyncLocal<AuditScope?> Ambient = new();

    /// <summary>Setting it affects the rest of the calling async method.</summary>
    [AllowNull]
    public static AuditScope Current
    {
        get => Ambient.Value ?? new AuditScope("application");
        set => Ambient.Value = value;
    }

    public string Caller { get; } = caller;

    /// <summary>Whose share of the log its frequent entries take. Nobody may be able to choose many of these.</summary>
    public string Source { get; init; } = caller;

    /// <summary>The address of the client; null if there is no request.</summary>
    public string? Address { get; init; }

    /// <summary>The request's method and path, without credentials; otherwise null.</summary>
    public string? Request { get; init; }

    /// <summary>Whether the log has an entry for it, so that its request needs no other.</summary>
    public bool IsRecorded { get; set; }
}
