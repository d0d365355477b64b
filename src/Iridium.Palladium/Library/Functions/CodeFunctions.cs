using Iridium.Palladium.Code;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary><c>compile</c>, <c>exec</c> and <c>eval</c>. The prelude's <c>code.py</c> checks their arguments.</summary>
internal static class CodeFunctions
{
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
            {
                "eval",
                "source, /, globals=None, locals=None",
                static (ref call) => call.Defer("run_code", call[0], "eval", call[1], call[2])
            },
            { "_compile", "text, file, mode, /", Compile },
        };

    private static Value Compile(ref NativeCall call)
    {
        string text = call.String(0);
        string file = call.String(1);
        if (file.Length > MaxFileLength)
            return call.Raise(ErrorKind.ValueError, $"the name of a file has at most {MaxFileLength} characters");
        CodeMode mode = call.String(2) switch
        {
            "eval" => CodeMode.Eval,
            "single" => CodeMode.Single,
            _ => CodeMode.Exec,
        };
        call.Meter.Scan<char>(text.Length);
        byte[] image = RuntimeCompiler.CompileCode(call.Machine, text, file, mode);
        return new CodeObject(call.Machine.AddCode(image));
    }
}
