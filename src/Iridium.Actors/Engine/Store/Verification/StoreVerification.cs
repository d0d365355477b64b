using System.Collections.Immutable;

namespace Iridium.Actors.Engine.Store;

/// <summary>What a verification of the store checks, and whether it repairs.</summary>
internal sealed record VerifyOptions
{
    /// <summary>The only tenant to check; <see langword="null"/> for the whole store.</summary>
    public string? Tenant { get; init; }

    /// <summary>
    /// Whether to repair the findings that are <see cref="StoreFinding.IsRepairable"/>. No repair changes the state of
    /// a program.
    /// </summary>
    public bool Repair { get; init; }

    /// <summary>Receives the number of programs that have been checked.</summary>
    public IProgress<OperationProgress>? Progress { get; init; }
}

/// <summary>The result of verifying a store.</summary>
/// <param name="Programs">The number of programs that were checked.</param>
/// <param name="Unrepaired">The number of findings that remain. The store is intact if it is 0.</param>
/// <param name="Repaired">The number of findings that were repaired.</param>
/// <param name="Findings">The findings, or the first 10,000 of them.</param>
internal sealed record StoreVerification(
    long Programs,
    long Unrepaired,
    long Repaired,
    ImmutableArray<StoreFinding> Findings
);

/// <summary>One piece of damage in a store.</summary>
/// <param name="Tenant">The tenant that it belongs to; <see langword="null"/> if that is unknown.</param>
/// <param name="Subject">The program or deployment that it belongs to; empty for the tenant as a whole.</param>
internal sealed record StoreFinding(
    StoreFindingKind Kind,
    string? Tenant,
    string Subject,
    string Problem,
    string Advice
)
{
    /// <summary>Whether <see cref="VerifyOptions.Repair"/> repairs it.</summary>
    public bool IsRepairable { get; init; }

    /// <summary>Whether this verification has repaired it.</summary>
    public bool IsRepaired { get; init; }
}

/// <summary>The kinds of damage that a verification finds.</summary>
internal enum StoreFindingKind
{
    /// <summary>A program's current state cannot be recovered.</summary>
    State,

    /// <summary>History that only the debugger and a restore need is corrupt or has a gap.</summary>
    History,

    /// <summary>What a program has printed is corrupt.</summary>
    Output,

    /// <summary>The retained result of a call is corrupt.</summary>
    Result,

    /// <summary>The code of a version is corrupt or missing.</summary>
    Code,

    /// <summary>A row refers to one that does not exist.</summary>
    Reference,

    /// <summary>A count of programs or stored bytes is wrong.</summary>
    Usage,
}
