using System.Collections.Immutable;
using Iridium.Vm.Assembly;

namespace Iridium.Vm.Interactive;

/// <summary>The result of adding a line.</summary>
/// <param name="Diagnostics">The errors. If there are any, nothing was added.</param>
/// <param name="CodeBytes">The number of code bytes added, or 0 if there is nothing to run.</param>
internal sealed record AppendResult(ImmutableArray<Diagnostic> Diagnostics, int CodeBytes)
{
    /// <summary>Whether the line had no errors and was added.</summary>
    public bool Succeeded => Diagnostics.IsEmpty;

    /// <summary>Whether the machine has new instructions to run.</summary>
    public bool IsReady => Succeeded && CodeBytes > 0;
}
