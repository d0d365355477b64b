using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary><c>compile</c>, <c>exec</c> and <c>eval</c>. The prelude's <c>code.py</c> checks their arguments.</summary>
internal static class CodeFunctions
{
    /// <summary>The program chooses the file name, and errors and tracebacks repeat it.</summary>
    private const int MaxFileLength = 1000;

    public static MemberTable Table { get; } =
        new()
        {
            {
                "compile",
                "source, filename, mode, flags=0, dont_inherit=False, optimize=-1, *, _feature_version=-1",
                static (ref call) => call.Defer("compile_code", call[0], call[1], call[2], call[3])
            },
            {
                "exec",
                "source, /, globals=None, locals=None, *, closure=None",
                static (ref call) => call.Defer("run_code", call[0], "exec", call[1], call[2])
            },
            { "eval", "source, /, globals=None, locals=None", Evaluate },
            { "_compile", "text, file, mode, /", Compile },
            { "_parse", "text, file, /", Parse },
            { "_library_source", "name, /", LibrarySource },
        };

    /// <summary>Compiled code in dicts that have been used before needs none of the prelude's checks.</summary>
    private static Value Evaluate(ref NativeCall call) =>
        call[1].Ref is DictObject { Class.IsBuiltIn: true } globals
        && globals.Contains("__builtins__")
        && (call[2].IsNone || call[2].Ref is DictObject)
        && CodeObject.ToFunction(ref call).Ref is FunctionObject function
            ? call.Call(call.Meter.TakeObject(function), globals, call[2].IsNone ? globals : call[2])
            : call.Defer("run_code", call[0], "eval", call[1], call[2]);

    private static Value Compile(ref NativeCall call)
    {
        string text = call.String(0);
        string file = FileAt(ref call);
        CodeMode mode = call.String(2) switch
        {
            "eval" => CodeMode.Eval,
            "single" => CodeMode.Single,
            _ => CodeMode.Exec,
        };
        call.Meter.Scan<char>(text.Length);
        byte[] image = RuntimeCompiler.CompileCode(call.Machine, text, file, mode);
        return new CodeObject(call.Machine.Loader.AddCode(image));
    }

    private static Value Parse(ref NativeCall call)
    {
        call.Meter.Scan<char>(call.String(0).Length);
        return RuntimeCompiler.Parse(call.Machine, call.String(0), FileAt(ref call));
    }

    private static Value LibrarySource(ref NativeCall call) =>
        call.Meter.CopyString(LibrarySources.TextOf(call.Name(0)));

    private static string FileAt(ref NativeCall call) =>
        call.String(1) is { Length: <= MaxFileLength } file
            ? file
            : throw ProgramErrors.Value($"the name of a file has at most {MaxFileLength} characters");
}
