using Iridium.Actors;
using Iridium.Palladium.Library;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Names;

/// <summary>Records what a module uses from the library, and which of those uses are optional.</summary>
internal sealed partial class NameCollector
{
    /// <summary>Keeps a literal of arbitrary length from being recorded as a module name.</summary>
    private const int MaxImportedLength = 100;

    private readonly HashSet<string> _importedModules = [];

    /// <summary>The members imported from the <c>types</c> module, by local name.</summary>
    private readonly Dictionary<string, string> _importedTypes = [];

    private void Note(Statement import)
    {
        table.Imports.Add(new FoundImport(import, _scope, _replaced) { IsLastResort = _fallback.Contains(import) });
        _topLevel.Imports.Add(import);
        table.HasStarImport |= import is Statement.ImportFrom { Names.IsEmpty: true };
        if (import is Statement.ImportFrom { Module: "types", Level: 0 } types)
            foreach (ImportedName name in types.Names)
                _importedTypes[name.BoundName] = name.Name;
        if (import is Statement.ImportFrom from && from.Names.Any(name => name.Name == nameof(WebhookRequest)))
            Require(WebhookRequest.PythonModule, "parse");
        if (import is not Statement.Import modules)
            return;
        foreach (ImportedModule module in modules.Modules)
            _importedModules.Add(module.Alias ?? module.Module);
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
                foreach (string name in OptionalAttributes.OfAllObjects)
                    NoteAttribute(owner.Value, name);
                break;
            case ("isinstance" or "issubclass", [_, { Value: var wanted }]):
                // These two are the most common, and a single method covers them.
                foreach (Expression type in wanted is Expression.Tuple several ? several.Items : [wanted])
                    if (type.LastName is not ("Callable" or "Iterable"))
                        NoteClass(type);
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
        if ((type is Expression.Subscript generic ? generic.Value : type).LastName is { } name)
            table.UsedAsClasses.Add(name);
    }

    /// <summary>Includes an optional attribute in the image.</summary>
    /// <param name="owner">The object, or null for the module itself.</param>
    private void NoteAttribute(Expression? owner, string name)
    {
        if (name == "__globals__")
            NoteAttribute(null, "__dict__");
        if (OptionalAttributes.GetterOf(name) is not { } getter)
            return;
        bool isModule =
            owner is null or Expression.Subscript { Value: Expression.Attribute { Id: "modules" } }
            || owner is Expression.Name module && _importedModules.Contains(module.Id);
        if (name == "__dict__" && !isModule)
            return;
        if (isModule && owner is Expression.Name whole)
            table.WholeNames.Add(whole.Id);
        Require(OptionalAttributes.Module, getter);
    }

    /// <summary>Imports by name, webhooks and rare encodings need library code that is not in every image.</summary>
    private void NoteLookupByName(Expression.Call call)
    {
        switch (call.Function.LastName, call.Arguments)
        {
            case (
                "import_module"
                    or "find_spec"
                    or "__import__",
                [{ Value: Expression.Constant { Value: string { Length: < MaxImportedLength } name } }, ..]
            ):
                table.ImportedByCall.Add(name);
                break;
            case ("on", [{ Value: Expression.Constant { Value: string pattern } }, ..])
                when EventNames.Matches(pattern, EventNames.WebhookPrefix):
                Require(WebhookRequest.PythonModule, "parse");
                break;
            case ("encode" or "decode", [{ Value: not Expression.Constant }, ..])
                when call.Function is Expression.Attribute:
                Require(Codecs.PythonModule, "convert");
                break;
        }
    }

    private void NoteString(string text)
    {
        if (Codecs.IsInPython(text))
            Require(Codecs.PythonModule, "convert");
        if (text.StartsWith(EventNames.WebhookPrefix, StringComparison.Ordinal))
            Require(WebhookRequest.PythonModule, "parse");
    }

    /// <summary>Adds a definition of the library to the image, without importing it.</summary>
    private void Require(string module, string name)
    {
        errors.Source.Spend();
        _topLevel.Imports.Add(new Statement.ImportFrom(module, 0, [new ImportedName(name, null, default)], default));
    }
}
