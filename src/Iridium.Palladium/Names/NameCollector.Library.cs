using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Names;

/// <summary>Records what a module uses from the library, and which of those uses are optional.</summary>
internal sealed partial class NameCollector
{
    /// <summary>By these a condition chooses between versions of Python: some branches are not meant for this one.</summary>
    private static readonly string[] VersionTests =
        ["sys.version", "hexversion", "version_info", "python_version", "PY2", "PY3", "attr(sys,"];

    private static readonly HashSet<string> InternalsUses =
    [
        "f_locals", "f_globals", "f_builtins", "f_lasti", "tb_lasti", "__globals__", "co_code", "co_consts", "co_names",
        "co_cellvars", "__sizeof__", "__basicsize__", "__itemsize__", "__flags__", "__dictoffset__", "__weakrefoffset__",
        "__getformat__", "co_lines", "co_positions", "co_stacksize", "co_lnotab", "co_linetable", "cr_origin",
    ];

    /// <summary>Whether the current statement may name a module, or a member of one, that is not there.</summary>
    private (bool Module, bool Member) _mayMiss;

    /// <summary>The imports that the current statement stands in for.</summary>
    private Range? _replaced;

    private readonly HashSet<string> _importedModules = [];

    /// <summary>The members imported from the <c>types</c> module, by local name.</summary>
    private readonly Dictionary<string, string> _importedTypes = [];

    private void VisitBranches(Statement.If branches)
    {
        (bool, bool) outer = _mayMiss;
        foreach (Branch branch in branches.Branches)
        {
            Visit(branch.Test);
            bool? isTaken = KnownConditions.ValueOf(branch.Test);
            if (isTaken is null && TestsVersion(branch.Test)) _mayMiss = (true, true);
            (bool, bool) others = isTaken == true ? (true, true) : _mayMiss;
            if (isTaken == false) _mayMiss = (true, true);
            Visit(branch.Body);
            _mayMiss = others;
        }
        Visit(branches.Else);
        _mayMiss = outer;
    }

    private bool TestsVersion(Expression test)
    {
        ReadOnlySpan<char> text = errors.Source.Text;
        if (test.Span.Start >= test.Span.End || test.Span.End > text.Length) return false;
        foreach (string word in VersionTests)
            if (text[test.Span.Start..test.Span.End].Contains(word, StringComparison.Ordinal)) return true;
        return false;
    }

    private void VisitTry(Statement.Try guarded)
    {
        ((bool, bool) outer, Range? replaced, int first) = (_mayMiss, _replaced, table.Imports.Count);
        _mayMiss.Module |= guarded.Handlers.Any(CatchesImportError);
        _mayMiss.Member |= guarded.Handlers.Any(handler => Catches(handler, "AttributeError"));
        Visit(guarded.Body);
        _mayMiss = outer;
        int end = table.Imports.Count;
        foreach (ExceptionHandler handler in guarded.Handlers)
        {
            Visit(handler.Type);
            if (handler.Name is not null) Bind(handler.Name, handler.Span, NameUse.Bound | NameUse.Deleted);
            if (end > first && CatchesImportError(handler)) _replaced ??= first..end;
            Visit(handler.Body);
            _replaced = replaced;
        }
        Visit(guarded.Else);
        Visit(guarded.Finally);
    }

    private static bool CatchesImportError(ExceptionHandler handler) =>
        handler.Type is null || Catches(handler, "ImportError", "ModuleNotFoundError", "Exception", "BaseException");

    private static bool Catches(ExceptionHandler handler, params string[] names) =>
        handler.Type is not null && (handler.Type is Expression.Tuple types ? types.Items : [handler.Type])
            .Any(type => type is Expression.Name name && names.Contains(name.Id));

    private void Note(Statement import)
    {
        table.Imports.Add(new FoundImport(import, _scope, _mayMiss.Module, _replaced));
        _topLevel.Imports.Add(import);
        if (import is Statement.ImportFrom { Module: "types", Level: 0 } types)
            foreach (ImportedName name in types.Names) _importedTypes[name.Alias ?? name.Name] = name.Name;
        if (import is not Statement.Import modules) return;
        foreach (ImportedModule module in modules.Modules) _importedModules.Add(module.Alias ?? module.Module);
    }

    /// <summary>Records attributes that built-ins such as <c>getattr</c> access by name.</summary>
    private void NoteReflection(string function, Expression.Call call)
    {
        switch (function, call.Arguments)
        {
            case ("globals", []):
            case ("vars" or "locals", []) when _scope.Kind == ScopeKind.Module:
                NoteAttribute(null, "__dict__");
                break;
            case ("dir", [var owner]) when !isOfLibrary:
                foreach (string name in OptionalAttributes.OfAllObjects) NoteAttribute(owner.Value, name);
                break;
            case ("isinstance" or "issubclass", [_, { Value: var wanted }]):
                // These two are the most common, and a single method covers them.
                foreach (Expression type in wanted is Expression.Tuple several ? several.Items : [wanted])
                    if (LastName(type) is not ("Callable" or "Iterable")) NoteClass(type);
                break;
            case ("vars", [var owner]):
                NoteAttribute(owner.Value, "__dict__");
                break;
            case ("hasattr" or "getattr", [var owner, { Value: Expression.Constant { Value: string name } }, ..]):
                table.OptionalMembers.Add(name);
                NoteAttribute(owner.Value, name);
                break;
        }
    }

    private void NoteClass(Expression type)
    {
        if (LastName(type is Expression.Subscript generic ? generic.Value : type) is { } name) table.UsedAsClasses.Add(name);
    }

    private static string? LastName(Expression named) => (named as Expression.Name)?.Id ?? (named as Expression.Attribute)?.Id;

    /// <summary>Includes an optional attribute in the image.</summary>
    /// <param name="owner">The object, or null for the module itself.</param>
    private void NoteAttribute(Expression? owner, string name)
    {
        if (OptionalAttributes.GetterOf(name) is not { } getter) return;
        bool isModule = owner is null or Expression.Subscript { Value: Expression.Attribute { Id: "modules" } }
            || owner is Expression.Name module && _importedModules.Contains(module.Id);
        if (name == "__dict__" && !isModule) return;
        if (isModule && owner is Expression.Name whole) table.WholeNames.Add(whole.Id);
        _topLevel.Imports.Add(
            new Statement.ImportFrom(OptionalAttributes.Module, 0, [new ImportedName(getter, null, default)], default));
    }
}
