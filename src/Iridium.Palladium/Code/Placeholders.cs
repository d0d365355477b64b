using Iridium.Palladium.Library;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>Finds what an imported module gets a placeholder for; see <see cref="Findings.Placeholders"/>.</summary>
internal static class Placeholders
{
    /// <summary>Returns the imports and members, without looking at the program's other modules.</summary>
    public static HashSet<object> FindAll(SourceModule module)
    {
        var found = new HashSet<object>(FindMembers(module), ReferenceEqualityComparer.Instance);
        foreach (FoundImport import in module.Names.Imports)
        {
            if (import.Scope.Kind != ScopeKind.Module || module.Names.IsOptional(import))
                continue;
            if (import.Statement is Statement.Import modules)
                found.UnionWith(modules.Modules.Where(one => MissingModules.IsStandard(one.Module)));
            else if (import.Statement is Statement.ImportFrom { Level: 0 } from)
                found.UnionWith(from.Names.Where(part => MissingModules.IsStandard(from.Module, part.Name)));
        }
        return found;
    }

    /// <summary>
    /// Returns the members of library modules, such as <c>os.fork</c>, that are read while the module is imported, and
    /// that CPython has but the library lacks.
    /// </summary>
    public static IEnumerable<Expression.Attribute> FindMembers(SourceModule module) =>
        from use in module.Names.Attributes
        where !use.Scope.Frame.HasVariables
        where
            use.Attribute is { Value: Expression.Name owner, Id: var member }
            && UnsupportedApis.Has(owner.Id, member)
            && use.Scope.Find(owner.Id) is null
            && module.Names.Binding[owner.Id].Take(2).ToArray() is [{ Statement: Statement.Import }]
        where !module.Names.Guards.Handles(Errors.SourceErrorKind.AttributeError, use.Attribute.Span)
        select use.Attribute;
}
