using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>
/// Compiles REPL inputs one at a time. Each produces a complete image that extends the previous one and keeps its
/// numbering, so a machine's state is valid for both.
/// </summary>
internal sealed class PromptCompiler
{
    private const string File = "<prompt>";

    /// <summary>
    /// The functions, constants and variables so far. Modules are added to a copy, because the main module changes.
    /// </summary>
    private readonly ImageBuilder _code = ProgramCompiler.BeginImage();

    private readonly Dictionary<string, SourceModule?> _known = [];
    private readonly List<SourceModule> _found = [];
    private readonly List<ModuleCode> _modules = [];
    private string _text = "";

    public PromptCompiler() => _code.Global(0, "_");

    /// <param name="text">Complete statements.</param>
    /// <param name="errors">The errors. If there are any, nothing has changed.</param>
    /// <returns>Null if there are errors.</returns>
    public byte[]? Compile(string text, out ImmutableArray<SourceError> errors)
    {
        // Pad with empty lines so that positions are relative to the whole session.
        int before = _text.Count(letter => letter == '\n');
        SourceModule main = SourceModule.Read(
            ProgramCompiler.MainModule,
            new SourceText(new string('\n', before) + text, File),
            sharesGlobals: true
        );
        if (main.Errors.Count == 0)
            Check(main);
        errors = [.. main.Errors.Sorted()];
        if (!errors.IsEmpty)
            return null;
        int function = Write(main, 0, showsValues: true);
        errors = [.. main.Errors.Sorted()];
        if (!errors.IsEmpty)
            return null;
        while (_modules.Count < _found.Count)
        {
            SourceModule module = _found[_modules.Count];
            _modules.Add(
                new ModuleCode(module.Name, module.Errors.Source.Name, Write(module, _modules.Count + 2), null)
                {
                    IsPackage = module.IsPackage,
                    IsLibrary = true,
                }
            );
        }
        if (text.Length > 0)
            _text += text + '\n';
        var image = new ImageBuilder(_code);
        image.AddModule(new ModuleCode(ProgramCompiler.MainModule, File, function, _text));
        image.AddModule(ProgramCompiler.PreludeModule(function));
        foreach (ModuleCode module in _modules)
            image.AddModule(module);
        return image.ToBytes();
    }

    /// <summary>Includes library modules in full, because later inputs can use any part of them.</summary>
    private void Check(SourceModule main)
    {
        new ReachableCode(Find).AddAll(main);
        for (int number = 0; number < _found.Count; number++)
            new ReachableCode(Find).AddAll(_found[number]);
        // An import that this input does not use is meant for a later one.
        foreach (
            object missing in LibraryCheck.Run(
                main,
                new Findings(main, isImported: false),
                Find,
                new UserDefinedNames([main], () => null),
                allowsPrograms: true
            )
        )
        {
            if (missing is ImportedModule module)
                main.Errors.Add(
                    SourceErrorKind.ModuleNotFoundError,
                    module.Span,
                    ErrorMessages.NoModule(module.Module),
                    MissingModules.HintAtPrompt(module.Module)
                );
            else if (missing is ImportedName name)
                main.Errors.Add(SourceErrorKind.ImportError, name.Span, $"cannot import name '{name.Name}'");
        }
    }

    private int Write(SourceModule module, int number, bool showsValues = false)
    {
        int function = 0;
        ProgramCompiler.Write(
            new ModuleContext(_code, number, module, name =>
                Find(name) is { } found ? found.PublicNames() : NativeNames(name)
            )
            {
                IsSubmodule = (package, name) =>
                    Find($"{package}.{name}") is not null
                    && Find(package)!.Names.Binding[name].All(statement => statement.Imports.Count > 0),
                IsInternal = name => LibrarySources.IsInternal(name, LibrarySources.Find),
                ShowsValues = showsValues,
            },
            context => function = FunctionCompiler.WriteModule(context, module.Tree.Body)
        );
        return function;
    }

    private SourceModule? Find(string name)
    {
        if (_known.TryGetValue(name, out SourceModule? known))
            return known;
        _known[name] = known = LibrarySources.Find(name);
        if (known is not null)
            _found.Add(known);
        return known;
    }

    public static ImmutableArray<string> NativeNames(string module) =>
        StandardLibrary.Instance.Modules.TryGetValue(module, out var members)
            ? [.. members.Keys.Where(name => !name.StartsWith('_')).Order()]
            : [];
}
