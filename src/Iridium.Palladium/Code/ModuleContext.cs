using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>What the functions of one module share while they are compiled.</summary>
/// <param name="Image">Gets their code.</param>
/// <param name="Number">The module's number in the image.</param>
/// <param name="Module">Its source.</param>
/// <param name="StarNames">What <c>from … import *</c> brings from another module.</param>
internal sealed record ModuleContext(
    ImageBuilder Image, int Number, SourceModule Module, Func<string, ImmutableArray<string>> StarNames)
{
    public NameTable Names => Module.Names;

    public ErrorList Errors => Module.Errors;

    /// <summary>Functions that were met and are not yet compiled. One after the other, none within another.</summary>
    public Queue<Action> Pending { get; } = new();

    /// <summary><c>from __future__ import annotations</c>: types are kept as texts.</summary>
    public bool AnnotationsAreStrings { get; init; }

    /// <summary>Imported modules and names that are missing and not used, by reference.</summary>
    public IReadOnlySet<object> UnusedImports { get; init; } = new HashSet<object>();

    /// <summary>Whether a name in a package is a module, which runs when it is imported from there.</summary>
    public Func<string, string, bool> IsSubmodule { get; init; } = (_, _) => false;

    /// <summary>Whether a module is one that only the library imports.</summary>
    public Func<string, bool> IsInner { get; init; } = _ => false;

    /// <summary>At a prompt: expressions that are statements show what they give.</summary>
    public bool ShowsValues { get; init; }

    /// <summary>In tests: a comparison that fails tells its two sides.</summary>
    public bool ExplainsAsserts { get; init; }

    /// <summary>A part of the prelude: what is not local there is another part of it, or a built-in.</summary>
    public bool IsPrelude { get; init; }
}
