using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>
/// A top-level statement and the names that it involves at any depth. Used to omit unreachable library code.
/// </summary>
internal sealed class TopLevelStatement(Statement statement)
{
    public Statement Statement => statement;

    /// <summary>The module variables that the statement assigns.</summary>
    public HashSet<string> Binds { get; } = [];

    public HashSet<string> Reads { get; } = [];

    /// <summary>
    /// The names that the statement mutates through a call, as in <c>Sequence.register(list)</c>. Code that needs one
    /// of them needs the statement too.
    /// </summary>
    public HashSet<string> Changes { get; } = [];

    public List<Statement> Imports { get; } = [];

    /// <summary>If this is an <c>import</c>, its modules by the names that they bind.</summary>
    public ILookup<string, ImportedModule> ImportedModules =>
        field ??= ((statement as Statement.Import)?.Modules ?? []).ToLookup(module => module.BoundName);

    /// <summary>If this is a <c>from … import</c>, its parts by the names that they bind.</summary>
    public ILookup<string, ImportedName> ImportedNames =>
        field ??= ((statement as Statement.ImportFrom)?.Names ?? []).ToLookup(name => name.BoundName);
}
