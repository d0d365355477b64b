using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>
/// What a call did on a copy of an instance that was given undeployed code. All its texts are shortened, and come from
/// untrusted code.
/// </summary>
/// <remarks>If it has neither a result nor an error, the call waits for a request, a timer or another call.</remarks>
internal sealed record DraftResult
{
    /// <summary>Whether the instance does not exist, so that the call ran on a new one.</summary>
    public bool IsNewInstance { get; init; }

    /// <summary>The returned value as Python would print it; <see langword="null"/> if there is none.</summary>
    public string? Result { get; init; }

    /// <summary>Why the call or the upgrade before it failed; otherwise <see langword="null"/>.</summary>
    public string? Error { get; init; }

    /// <summary>The traceback of <see cref="Error"/>; empty if it has none.</summary>
    public string Traceback { get; init; } = "";

    /// <summary>What the copy printed.</summary>
    public string Output { get; init; } = "";

    /// <summary>
    /// The first calls that the copy made to host functions and other programs, such as <c>bank.charge(900)</c>. None
    /// of them was delivered.
    /// </summary>
    public ImmutableArray<string> Requests { get; init; } = [];

    /// <summary>The variables of the main module after the call.</summary>
    public ImmutableArray<DraftVariable> Variables { get; init; } = [];
}

/// <summary>A variable before and after a <see cref="DraftResult"/>, as Python would print it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Before">Its value before the call; <see langword="null"/> if the call created it.</param>
/// <param name="After">Its value after the call.</param>
internal sealed record DraftVariable(string Name, string? Before, string After);
