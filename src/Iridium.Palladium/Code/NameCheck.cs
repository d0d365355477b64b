using System.Collections.Immutable;
using Iridium.Palladium.Errors;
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

    /// <summary>Names that Python 2 or IPython defines. Portable code tries them under any kind of handler.</summary>
    private static readonly HashSet<string> ForeignNames =
    [
        "unicode",
        "basestring",
        "long",
        "unichr",
        "xrange",
        "raw_input",
        "get_ipython",
        "__IPYTHON__",
    ];

    /// <summary>Returns a warning for each read of a name that is probably undefined.</summary>
    public static ImmutableArray<SourceError> Run(SourceModule module) =>
        module.Names.Reads.Any(read => DynamicNameSources.Contains(read.Name)) ? [] : Report(module, _ => true);

    /// <summary>Returns the reads that fail whenever they run, and whose failure the code does not expect.</summary>
    /// <param name="isUnbound">Whether no other module binds a name in this one.</param>
    public static ImmutableArray<SourceError> FindCertain(SourceModule module, Func<string, bool> isUnbound)
    {
        NameTable names = module.Names;
        if (CanCreateVariables(names))
            return [];
        HashSet<string> probed = [.. names.Reads.Where(read => IsProbe(read, names.Guards)).Select(read => read.Name)];
        return Report(module, read => !probed.Contains(read.Name) && !IsInHint(read) && isUnbound(read.Name));
    }

    private static bool CanCreateVariables(NameTable names) =>
        names.Members.Overlaps(["modules", "__globals__", "f_globals", "global_enum"])
        || names.Reads.Any(read =>
            read
                is { Name: "globals" or "exec" or "global_enum" }
                    or { Name: "vars" or "locals", Scope.Frame.Kind: ScopeKind.Module }
        );

    private static bool IsProbe(NameRead read, Guards guards) =>
        guards.IsProbing(read.Span)
        || (ForeignNames.Contains(read.Name) && guards.Handles(SourceErrorKind.NameError, read.Span));

    /// <summary>Most type hints are never evaluated.</summary>
    private static bool IsInHint(NameRead read) =>
        read is { IsInVariableHint: true } or { Scope.Name: "__annotate__" } or { Scope.TypeContext: not null };

    private static ImmutableArray<SourceError> Report(SourceModule module, Func<NameRead, bool> isReported)
    {
        NameTable names = module.Names;
        if (names.HasStarImport || module.Errors.Count > 0)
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
            bool isPredefined =
                ModuleAttributes.Contains(read.Name) || StandardLibrary.Instance.BuiltIns.ContainsKey(read.Name);
            if (bound.Contains(read.Name) || isPredefined)
                continue;
            // Portable libraries name WindowsError in code that runs only on Windows.
            bool isNeverRun = read.Name == "WindowsError" || names.Guards.IsUnreachable(read.Span);
            if (isNeverRun)
                continue;
            bool isInScope = read.Scope.Find(read.Name) is not null || IsClassMember(read);
            if (isInScope || !isReported(read))
                continue;
            string? hint = HintFor(read, bound, module.Errors.Source);
            found.Add(SourceErrorKind.NameError, read.Span, $"name '{read.Name}' is not defined", hint);
        }
        return [.. found.Sorted()];
    }

    private static bool IsClassMember(NameRead read) =>
        read.Scope.Frame is { Kind: ScopeKind.Class } body && body.UseOf(body.Mangle(read.Name)).HasFlag(NameUse.Bound);

    private static string? HintFor(NameRead read, HashSet<string> bound, SourceText source)
    {
        if (LibrarySources.Has(read.Name))
            return $"write `import {read.Name}` at the top";
        IEnumerable<string> near = bound
            .Concat(read.Scope.Frame.Variables.Keys)
            .Concat(StandardLibrary.Instance.BuiltIns.Keys.Where(name => !name.StartsWith('_')));
        return source.Suggest(read.Name, near) is { } meant ? $"did you mean {meant}?" : null;
    }
}
