using System.Diagnostics.CodeAnalysis;

namespace Iridium.Runtime.Execution;

/// <summary>Asserts what a state machine relies on. The checks are on in every build.</summary>
internal static class Invariant
{
    /// <param name="claim">What must hold, as a sentence.</param>
    /// <exception cref="InvariantException">It does not hold. An activation then ends without committing.</exception>
    public static void Require([DoesNotReturnIf(false)] bool holds, string claim)
    {
        if (!holds)
            throw new InvariantException(claim);
    }
}

/// <summary>Iridium has a bug: one of its invariants does not hold.</summary>
internal sealed class InvariantException(string claim) : Exception($"An invariant does not hold: {claim}");
