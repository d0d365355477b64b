using System.Collections.Immutable;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium;

/// <summary>
/// The engine of a Python REPL, without the user interface. Inputs are added one at a time, names persist, and
/// expressions print their values. After adding an input, run <see cref="Machine"/> until it ends.
/// </summary>
/// <remarks>
/// Each input is compiled and run as by <c>exec</c>, in the main module. A snapshot is taken before it, so an input
/// that exceeds the memory limit is rolled back completely.
/// </remarks>
internal sealed class InteractivePython
{
    private const string File = "<prompt>";

    private static readonly string[] BlockWords = ["if", "for", "while", "def", "class", "try", "with", "async"];

    /// <summary>An empty program that can load code. Naming <c>exec</c> makes it one.</summary>
    private static readonly Lazy<VerifiedImage> Image = new(() =>
        PythonScript.Compile("if 0: exec('')", File).Verified
    );

    private byte[]? _state;
    private int _lines;

    /// <summary>Creates an empty session.</summary>
    /// <param name="id">The machine's identifier in events.</param>
    public InteractivePython(Vm.Isa.Limits? limits = null, Guid id = default)
    {
        Machine = new PythonMachine(Image.Value, limits) { Id = id };
        while (!Interpreter.Instance.Run(Machine, long.MaxValue / 64, []).Ended) { }
    }

    /// <summary>The current machine. It is replaced after each added input.</summary>
    public PythonMachine Machine { get; private set; }

    /// <summary>
    /// Whether an input is ready to run or the prompt must read more lines. A block ends with an empty line.
    /// </summary>
    /// <param name="text">Lines separated by <c>\n</c>.</param>
    public static bool IsCompleteInput(string text)
    {
        var errors = new ErrorList(new SourceText(text, ""));
        bool endsInBlock = EndsInBlock(Lexer.Tokenize(errors), out bool isDecorated);
        Parser.Parse(errors);
        SourceError[] found = errors.Sorted();
        if (Array.Exists(found, error => ErrorMessages.IndicatesIncompleteInput(error.Message)))
            return found.Length > 1 && !ErrorMessages.IndicatesIncompleteInput(found[0].Message);
        bool isEmptyLast = text.Contains('\n') && text.AsSpan(text.LastIndexOf('\n') + 1).IsWhiteSpace();
        return isEmptyLast || !isDecorated && (found.Length > 0 || !endsInBlock);
    }

    /// <summary>Compiles an input and moves the machine to its first instruction.</summary>
    /// <returns>The errors. If there are any, nothing has changed.</returns>
    public ImmutableArray<SourceError> Append(string text)
    {
        // Pad with empty lines so that positions are relative to the whole session.
        string source = new string('\n', _lines) + text;
        if (Check(source) is { IsEmpty: false } errors)
            return errors;
        _lines += text.Length == 0 ? 0 : 1 + text.Count(letter => letter == '\n');
        if (_state is null || !ExceededMemory)
        {
            Machine.Abandon();
            var state = new ByteWriter();
            SnapshotWriter.Write(Machine.Values, state);
            _state = state.ToBytes();
        }
        Machine = new PythonMachine(Image.Value, Machine.Limits) { Id = Machine.Id };
        SnapshotReader.Fill(Machine.Values, new ByteReader(_state));
        Machine.Begin(Machine.Values.Prelude.Get("run_input"), [source, File]);
        return [];
    }

    /// <summary>Returns the variables defined so far, with abbreviated values.</summary>
    public ImmutableArray<(string Name, string Value)> Variables()
    {
        ValueMachine values = Machine.Values;
        DictObject globals = values.Modules.GlobalsOf(values.Modules.Main, HostHeap.Create());
        return
        [
            .. from variable in DictObject.NamedIn(globals)
            where !variable.Name.StartsWith('_')
            select (variable.Name, ValuePreview.Of(values, variable.Value)),
        ];
    }

    /// <summary>Whether a word is a Python keyword or the name of a built-in.</summary>
    public static bool IsPythonName(string word) =>
        Words.Keyword(word) is not null || StandardLibrary.Instance.BuiltIns.ContainsKey(word);

    /// <summary>Whether an earlier input has defined this name.</summary>
    public bool HasVariable(string name) => Machine.Values.FindVariable(name).IsBound;

    /// <summary>
    /// Returns the undefined names whose attributes an input accesses. They might be the names of programs.
    /// </summary>
    public ImmutableArray<string> UnknownNames(string text)
    {
        SourceModule module = SourceModule.Read(ProgramCompiler.MainModule, new SourceText(text, ""));
        return
        [
            .. from use in module.Names.Attributes
            where use.Attribute.Value is Expression.Name
            let name = use.Attribute.Value.LastName!
            where use.Scope.Find(name) is null && !HasVariable(name) && !IsPythonName(name)
            where (module.Names.Module.UseOf(name) & NameUse.Bound) == 0
            group use by name into same
            select same.Key,
        ];
    }

    /// <summary>Binds a name in the last input to the program with that name.</summary>
    public void AddProgram(string name) => Machine.Values.SetVariable(name, new ProgramObject(name));

    /// <summary>Returns completions for a partial name, such as <c>order.cou</c>, without running user code.</summary>
    /// <returns>The sorted completions, each including the part before the last dot.</returns>
    public ImmutableArray<string> Complete(string typed)
    {
        ValueMachine values = Machine.Values;
        string[] parts = typed.Split('.');
        string start = parts[^1];
        IEnumerable<string> names;
        if (parts.Length == 1)
        {
            names = Variables()
                .Select(variable => variable.Name)
                .Concat(StandardLibrary.Instance.BuiltIns.Keys)
                .Concat(Words.All);
        }
        else
        {
            Value owner = values.FindVariable(parts[0]);
            foreach (string part in parts.AsSpan(1..^1))
                owner = owner.Ref switch
                {
                    InstanceObject instance => instance.GetAttribute(part),
                    ModuleObject module => values.Modules.GlobalsOf(module, HostHeap.Create()).Get(part),
                    _ => default,
                };
            if (!owner.IsBound)
                return [];
            names = values.Introspection.NamesOf(owner).Select(name => name.String!);
        }
        string before = typed[..^start.Length];
        return
        [
            .. names
                .Where(name =>
                    name.StartsWith(start, StringComparison.Ordinal) && name.StartsWith('_') == start.StartsWith('_')
                )
                .Distinct()
                .Order(StringComparer.Ordinal)
                .Select(name => before + name),
        ];
    }

    private bool ExceededMemory => Machine.State.Fault == Fault.HeapLimit || Machine.Values.IsOutOfMemory;

    /// <summary>Finds syntax errors, and uses of what the library lacks.</summary>
    private static ImmutableArray<SourceError> Check(string source)
    {
        SourceModule input = SourceModule.Read(
            ProgramCompiler.MainModule,
            new SourceText(source, File),
            sharesGlobals: true
        );
        if (input.Errors.Count > 0)
            return [.. input.Errors.Sorted()];
        var findings = new Findings(input, isImported: false) { IsAtPrompt = true };
        new LibraryCheck(input, findings, LibrarySources.Find, new UserDefinedNames([input], () => null)).Run();
        // An import that this input does not use is meant for a later one.
        foreach (object missing in findings.UnusedImports)
        {
            if (missing is ImportedModule module)
                input.Errors.Add(
                    SourceErrorKind.ModuleNotFoundError,
                    module.Span,
                    ErrorMessages.NoModule(module.Module),
                    MissingModules.HintAtPrompt(module.Module)
                );
            else if (missing is ImportedName name)
                input.Errors.Add(SourceErrorKind.ImportError, name.Span, $"cannot import name '{name.Name}'");
        }
        return [.. input.Errors.Sorted()];
    }

    /// <summary>Whether the last statement can continue on further lines.</summary>
    /// <param name="isDecorated">Whether the statement is a decorator whose function has not been entered yet.</param>
    private static bool EndsInBlock(Token[] tokens, out bool isDecorated)
    {
        bool isBlock = isDecorated = false;
        int depth = 0;
        for (int index = 0; index < tokens.Length; index++)
        {
            Token token = tokens[index];
            if (token.Kind == TokenKind.Indent)
                depth++;
            if (token.Kind == TokenKind.Dedent)
                depth--;
            if (depth > 0 || token.Kind is TokenKind.Newline or TokenKind.Indent or TokenKind.Dedent or TokenKind.End)
                continue;
            if (index > 0 && tokens[index - 1].Kind is not (TokenKind.Newline or TokenKind.Dedent))
                continue;
            isDecorated = token.Is("@");
            isBlock =
                BlockWords.Contains(token.Text)
                || EndsWithColon(tokens, index)
                || isBlock && SourceText.ContinuesBlock(token.Text);
        }
        return isBlock;
    }

    private static bool EndsWithColon(Token[] tokens, int index)
    {
        while (tokens[index].Kind is not (TokenKind.Newline or TokenKind.End))
            index++;
        return tokens[index - 1].Is(":");
    }
}
