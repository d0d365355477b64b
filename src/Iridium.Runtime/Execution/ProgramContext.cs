using Iridium.Runtime.Deployments;
using Iridium.Vm.Image;

namespace Iridium.Runtime.Execution;

/// <summary>
/// What a <see cref="ProgramRuntime"/> is given, apart from its journal. Each runtime has its own copy, which an
/// upgrade changes.
/// </summary>
/// <param name="Image">Null for an interactive session, whose machines are supplied one by one.</param>
/// <param name="Options">The node's settings. A replay never depends on them.</param>
internal sealed record ProgramContext(ProgramId Id, Template Template, VerifiedImage? Image, RuntimeOptions Options)
{
    public Template Template { get; set; } = Template;

    public VerifiedImage? Image { get; set; } = Image;

    /// <summary>Whether the program has a journal. A named one has, except in the tests of scripts.</summary>
    public bool IsDurable { get; init; } = Id.Node is null;

    public bool IsService => Template.ProgramKind == ProgramKind.Service;

    /// <summary>
    /// Whether it answers one ask of a hook. Its name says so, and a replay therefore decides the same.
    /// </summary>
    public bool IsAsk => Id.Key.StartsWith(EventNames.AskKeyPrefix, StringComparison.Ordinal);

    /// <summary>The alias of the owner node; empty for a copy.</summary>
    public string Node { get; init; } = "";

    /// <summary>Whether the previous owner did not release the program.</summary>
    public bool IsFailover { get; init; }

    /// <summary>Whether to run the code of a <see cref="VersionBase"/> again, for a debugger to stop in.</summary>
    public bool RepeatsBase { get; init; }

    /// <summary>
    /// The other versions that the program's history ran on, by <see cref="Template.Hash"/>. Only a replay of that
    /// history needs them.
    /// </summary>
    public IReadOnlyDictionary<string, ProgramVersion>? OtherVersions { get; init; }

    /// <summary>Returns a copy with the version that a snapshot, or the start of a journal, belongs to.</summary>
    /// <exception cref="InvalidDataException">That version is not at hand.</exception>
    public ProgramContext For(Identity identity)
    {
        if (identity.Template == Template.Hash)
            return this with { };
        if (OtherVersions?.GetValueOrDefault(identity.Template) is { } other)
            return this with { Template = other.Template, Image = other.Image };
        throw new InvalidDataException(
            "The snapshot of its latest upgrade is corrupt. Restore the store from a backup, or delete the program."
        );
    }
}

/// <summary>The code that a program runs.</summary>
internal sealed record ProgramVersion(Template Template, VerifiedImage Image);
