using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library;
using Iridium.Palladium.Names;

namespace Iridium.Palladium.Code;

/// <summary>
/// Finds names that a module never defines. Python fails only when it reaches one, so the program can still run, but
/// each is either a mistake or dead code.
/// </summary>
internal static class NameCheck
{
    /// <summary>Names whose use suggests that the program creates or probes variables dynamically.</summary>
    private static readonly string[] DynamicNameSources = ["globals", "vars", "exec", "NameError", "locals"];

    private static readonly HashSet<string> ModuleAttributes =
    [
        "__name__",
        "__file__",
        "__doc__",
        "__annotations__",
        "__class__",
        "__dict__",
        "__package__",
        "__spec__",
        "__builtins__",
        "__qualname__",
        "__module__",
    ];

    public static ImmutableArray<SourceError> Run(SourceModule module)
    {
        NameTable names = module.Names;
        if (
            names.HasStarImport
            || module.Errors.Count > 0
            || DynamicNameSources.Any(maker => names.Reads.Any(read => read.Name == maker))
        )
            return [];
        HashSet<string> bound =
        [
            .. names.Scopes.SelectMany(scope =>
                scope.Uses.Keys.Where(name =>
                    scope.UseOf(name).HasFlag(scope == names.Module ? NameUse.Bound : NameUse.Global | NameUse.Bound)
                )
            ),
        ];
        var found = new ErrorList(module.Errors.Source);
        foreach (NameRead read in names.Reads)
        {
            if (found.Count == ErrorList.MaxErrors)
                break;
            if (
                bound.Contains(read.Name)
                || ModuleAttributes.Contains(read.Name)
                || StandardLibrary.Instance.BuiltIns.ContainsKey(read.Name)
            )
                continue;
            // Portable libraries name WindowsError in code that runs only on Windows.
            if (
                read.Name == "WindowsError"
                || names.Guards.IsUnreachable(read.Span)
                || read.Scope.Find(read.Name) is not null
                || IsClassMember(read)
            )
                continue;
            found.Add(
                SourceErrorKind.NameError,
                read.Span,
                $"name '{read.Name}' is not defined",
                HintFor(read, bound, module.Errors.Source)
            );
        }
        return [.. found.Sorted()];
    }

    private static bool IsClassMember(NameRead read)
    {
        for (Scope? scope = read.Scope; scope is not null; scope = scope.Parent)
        {
            if (scope.Kind == ScopeKind.Class)
                return (scope.UseOf(scope.Mangle(read.Name)) & NameUse.Bound) != 0;
            if (scope.Kind != ScopeKind.Inline)
                return false;
        }
        return false;
    }

    private static string? HintFor(NameRead read, HashSet<string> bound, SourceText source)
    {
        if (LibrarySources.Find(read.Name) is not null || StandardLibrary.Instance.Modules.ContainsKey(read.Name))
            return $"write `import {read.Name}` at the top";
        IEnumerable<string> near = bound
            .Concat(read.Scope.Frame.Variables.Keys)
            .Concat(StandardLibrary.Instance.BuiltIns.Keys.Where(name => !name.StartsWith('_')));
        return source.Suggest(read.Name, near) is { } meant ? $"did you mean {meant}?" : null;
    }
}
