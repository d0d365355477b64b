using System.Text.Json;
using Iridium.Node.Options;
using Iridium.Node.Programs;

namespace Iridium.Node.Tests.Programs;

public sealed class RunCommandTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly StringWriter _output = new();
    private readonly StringWriter _errors = new();

    public void Dispose() => _folder.Dispose();

    private ExitCode Run(
        string file,
        bool json = false,
        bool isTerminal = false,
        CancellationToken interrupted = default
    ) => new RunCommand(TextReader.Null, _output, _errors, json, isTerminal).Run(file, [], interrupted);

    private ExitCode RunText(string text, bool json = false, bool isTerminal = false) =>
        Run(_folder.File("p.iasm", text), json, isTerminal);

    [Fact]
    public void Only_the_interpreter_runs_a_program_when_the_JIT_is_off()
    {
        Assert.Same(Vm.Execution.Interpreter.Instance, RunCommand.EngineFor(new Actors.VmOptions { Jit = false }));
        Assert.IsType<Vm.Jit.JitEngine>(RunCommand.EngineFor(new Actors.VmOptions()));
    }

    [Theory]
    [InlineData(".data\n.code\nhlt", ExitCode.Ok, "The program stopped with code 0.\n  all registers are 0\n")]
    [InlineData(".data\n.code\nload $0 #7\nhlt", ExitCode.Ok, "The program stopped with code 0.\n  $0=7\n")]
    [InlineData(
        ".data\n.code\nload $0 #7",
        ExitCode.Stopped,
        "The program ran past its last instruction, code 1.\n  $0=7\n"
    )]
    [InlineData(
        ".data\na: .asciiz 'hi'\n.code\nprts @a\nhlt",
        ExitCode.Ok,
        "hi\nThe program stopped with code 0.\n  all registers are 0\n"
    )]
    public void A_program_prints_and_then_its_registers_are_shown(string text, ExitCode code, string output)
    {
        Assert.Equal(code, RunText(text));
        Assert.Equal(output, _output.ToString());
        Assert.Equal("", _errors.ToString());
    }

    [Fact]
    public void A_program_can_include_files_beside_it()
    {
        _folder.File("part.iasm", "load $0 #7\n");
        Assert.Equal(ExitCode.Ok, RunText(".data\n.code\n.include 'part.iasm'\nhlt"));
        Assert.Equal("The program stopped with code 0.\n  $0=7\n", _output.ToString());
    }

    [Fact]
    public void The_till_of_the_readme_adds_up_what_is_bought()
    {
        var run = new RunCommand(new StringReader("tea 3.50\ngreen tea 4\n\n"), _output, _errors, false, false);
        Assert.Equal(ExitCode.Ok, run.Run(Path.Combine(AppContext.BaseDirectory, "till.py"), [], default));
        Assert.Equal("tea, that makes 3.50\ngreen tea, that makes 7.50\nThank you: 7.50\n", _output.ToString());
    }

    [Fact]
    public void A_script_that_wants_its_own_address_gets_an_error()
    {
        Assert.Equal(
            ExitCode.Stopped,
            RunPython("from iridium import find, me\nprint(find('count'))\nme()", fuel: null)
        );
        Assert.Equal("None\n", _output.ToString());
        Assert.Contains("HostError: me()", _errors.ToString());
    }

    [Fact]
    public void A_crash_is_reported_on_the_error_stream()
    {
        Assert.Equal(ExitCode.Crashed, RunText(".data\n.code\nload $0 #1\ndiv $0 $1 $2\nhlt"));
        Assert.Contains("division by zero", _errors.ToString());
        Assert.Contains("$0=1", _errors.ToString());
    }

    [Fact]
    public void Errors_of_the_source_are_all_reported_with_file_and_line()
    {
        string path = _folder.File("p.iasm", ".data\n.code\nlod $0 #1\nhlt\nadd $1 $40 $2");
        Assert.Equal(ExitCode.NotAProgram, Run(path));
        Assert.Contains($"{path}:3:1", _errors.ToString());
        Assert.Contains($"{path}:5:8", _errors.ToString());
        Assert.Equal("", _output.ToString());
    }

    [Fact]
    public void A_binary_file_is_rejected_with_its_line()
    {
        string path = _folder.File("latin1.iasm");
        File.WriteAllBytes(path, [.. ".data\n; caf"u8, 0xE9, .. "\n.code\nhlt"u8]);
        Assert.Equal(ExitCode.NotAProgram, Run(path));
        Assert.StartsWith($"{path}:2:6: error: this line is not UTF-8 text\n", _errors.ToString());
    }

    [Theory]
    [InlineData("", "is a folder")]
    [InlineData("nothing.iasm", "There is no file")]
    [InlineData("/dev/zero", "is longer than")]
    public void An_unreadable_file_is_reported(string name, string reason)
    {
        Assert.Equal(ExitCode.NotAProgram, Run(name.StartsWith('/') ? name : Path.Combine(_folder.Path, name)));
        Assert.Contains(reason, _errors.ToString());
    }

    [Fact]
    public void With_json_a_script_gets_one_object()
    {
        Assert.Equal(
            ExitCode.Crashed,
            RunText(".data\na: .asciiz 'hi'\n.code\nprts @a\nload $1 #3\ndiv $1 $2 $3\nhlt", json: true)
        );
        JsonElement outcome = JsonDocument.Parse(_output.ToString()).RootElement;
        Assert.Equal("Crashed", outcome.GetProperty("stop").GetString());
        Assert.Equal(2, outcome.GetProperty("code").GetInt32());
        Assert.Equal("DivideByZero", outcome.GetProperty("fault").GetString());
        Assert.Equal("hi", outcome.GetProperty("output").GetString());
        Assert.Equal(3, outcome.GetProperty("registers")[1].GetInt32());
        Assert.Equal(32, outcome.GetProperty("registers").GetArrayLength());
    }

    [Fact]
    public void A_program_cannot_control_a_terminal()
    {
        const string Hostile = ".data\na: .asciiz 'x\e[2Jy'\n.code\nprts @a\nhlt";
        RunText(Hostile, isTerminal: true);
        Assert.DoesNotContain('\e', _output.ToString());
        RunText(Hostile);
        Assert.Contains('\e', _output.ToString());
    }

    [Fact]
    public void An_endless_program_can_be_interrupted()
    {
        using var interrupted = new CancellationTokenSource();
        interrupted.Cancel();
        string path = _folder.File("loop.iasm", ".data\n.code\nload $0 #72\nstart: jmp $0");
        Assert.Equal(ExitCode.Interrupted, Run(path, interrupted: interrupted.Token));
        Assert.Contains("Interrupted.", _errors.ToString());
    }

    [Theory]
    [InlineData("except KeyboardInterrupt", ExitCode.Ok)]
    [InlineData("finally", ExitCode.Interrupted)]
    public void Ctrl_C_is_a_KeyboardInterrupt(string clause, ExitCode code)
    {
        foreach (string busy in (string[])["while True: pass", "input()"])
        {
            var run = new RunCommand(TextReader.Null, _output, _errors, false, false)
            {
                Rearm = () => CancellationToken.None,
            };
            string path = _folder.File("p.py", $"try:\n    {busy}\n{clause}:\n    print('bye')");
            Assert.Equal(code, run.Run(path, [], new CancellationToken(canceled: true)));
        }
        Assert.Equal("bye\nbye\n", _output.ToString());
    }

    private ExitCode RunPython(string text, long? fuel, params ReadOnlySpan<string> arguments) =>
        new RunCommand(new StringReader("Ada\n"), _output, _errors, json: false, isTerminal: false) { Fuel = fuel }.Run(
            _folder.File("p.py", text),
            [.. arguments],
            default
        );

    [Theory]
    [InlineData("x = []\nwhile True: x = [x]", "iridium.vm.max-heap-bytes")]
    [InlineData("while True: print(1)", "iridium.vm.output.total")]
    public void A_limit_names_its_setting(string text, string setting)
    {
        var run = new RunCommand(TextReader.Null, _output, _errors, false, false)
        {
            Config = "iridium.vm { max-heap-bytes = 1MiB, output.total = 100 }",
        };
        Assert.Equal(ExitCode.Crashed, run.Run(_folder.File("p.py", text), [], default));
        Assert.Contains(setting, _errors.ToString());
    }

    [Theory]
    [InlineData("x = 1\nwhile True: pass", "p.py:2  while True: pass\nThe program was stopped after")]
    [InlineData("[True] * 5_000_000", "iridium.vm.max-heap-bytes")]
    public void An_exceeded_limit_reports_its_location(string text, string reported)
    {
        RunPython(text, fuel: 1000);
        Assert.Contains(reported, _errors.ToString());
    }

    [Theory]
    [InlineData("a\nb", "'a\\nb'")]
    [InlineData("a\n\n", "'a\\n\\n'")]
    public void A_program_gets_its_input_as_it_is_and_only_the_variables_that_are_named(string input, string read)
    {
        var run = new RunCommand(new StringReader(input), _output, _errors, false, false)
        {
            Environment = ["STAGE=a=b"],
        };
        run.Run(_folder.File("p.py", "import os, sys\nprint(repr(sys.stdin.read()), dict(os.environ))"), [], default);
        Assert.Equal($"{read} {{'STAGE': 'a=b'}}\n", _output.ToString());
    }

    [Fact]
    public void A_python_program_has_its_output_and_nothing_else()
    {
        const string Text = """
            import sys
            print(sys.argv[1:], input("name? "))
            print("more", file=sys.stderr)
            sys.exit(7)
            """;
        Assert.Equal((ExitCode)7, RunPython(Text, fuel: null, "a", "--b"));
        Assert.Equal("name? ['a', '--b'] Ada\n", _output.ToString());
        Assert.Equal("more\n", _errors.ToString());
    }

    [Fact]
    public void A_python_program_imports_modules_beside_it()
    {
        _folder.File("shop.py", "prices = {'tea': 3}\n");
        Assert.Equal(ExitCode.Ok, RunPython("from shop import prices\nprint(prices['tea'])", fuel: null));
        Assert.Equal("3\n", _output.ToString());
    }

    [Fact]
    public void An_uncaught_exception_is_reported_with_its_position()
    {
        Assert.Equal(ExitCode.Stopped, RunPython("def f(x):\n    return x['a']\nf({})\n", fuel: null));
        Assert.Contains("KeyError", _errors.ToString());
        Assert.Contains("p.py", _errors.ToString());
        Assert.Equal("", _output.ToString());
    }

    [Fact]
    public void A_rejected_python_program_prints_nothing()
    {
        Assert.Equal(ExitCode.NotAProgram, RunPython("print(1)\nprint(2\n", fuel: null));
        Assert.Contains("'(' was never closed", _errors.ToString());
        Assert.Equal("", _output.ToString());
    }

    [Fact]
    [Trait("Category", "Long")]
    public void A_script_starts_programs_and_ends_when_no_call_is_in_flight()
    {
        _folder.File(
            "clock.py",
            """
            from iridium import send, watch
            def follow(other): watch(other, tick, 2)
            def tick(left):
                print("tick", left)
                send(tick, left - 1, after=0 if left else 3600)
            def spin(): send(spin)
            """
        );
        const string Begin =
            "import clock\nfrom iridium import end, start\none, other = start(clock, name='one'), start(clock)\n";
        Assert.Equal(ExitCode.Ok, RunPython($"{Begin}one.follow(other)\nend(other)", fuel: null));
        Assert.Equal("tick 2\ntick 1\ntick 0\n", _output.ToString());
        Assert.StartsWith("The timer for tick() of one was dropped", _errors.ToString());
        Assert.Equal(ExitCode.Crashed, RunPython($"{Begin}one.spin()", fuel: 2000));
    }

    [Fact]
    public void A_script_that_imports_iridium_has_its_arguments_input_and_exit_code()
    {
        const string Script =
            "import sys, iridium\nprint(sys.argv[1:], input(), list(sys.stdin))\nprint('oh', file=sys.stderr)\n"
            + "sys.exit(9)";
        Assert.Equal((ExitCode)9, RunPython(Script, fuel: null, "x"));
        Assert.Equal(("['x'] Ada []\n", "oh\n"), (_output.ToString(), _errors.ToString()));
    }

    [Theory]
    [InlineData("print('iridium')", false)]
    [InlineData("def f():\n    from iridium import me\nf()", true)]
    public void Only_an_import_of_iridium_starts_an_actor_system(string text, bool expected) =>
        Assert.Equal(
            expected,
            HostedScript.IsNeededFor(LoadedProgram.Load(_folder.File("p.py", text), _errors)!.Image, config: null)
        );

    [Theory]
    [InlineData("import itertools\nitertools.product(*[[0] * 1_000_000] * 30)", "memory")]
    [InlineData(
        "import re\np = re.compile('x|' + '(?=a)' * 20_000)\n[(i := p.finditer('xx'), next(i)) for _ in range(2000)]",
        "memory|fuel"
    )]
    [InlineData("text = 'a' * 500_000\ntext.startswith((text[:-1] + 'b',) * 100_000)", "fuel")]
    [InlineData("import hashlib\nwhile True: hashlib.pbkdf2_hmac('sha256', b'p' * 3_000_000, b'salt', 2000)", "fuel")]
    [InlineData("import re\nre.sub('()', r'\\1' * 50_000, 'a' * 20_000)", "fuel")]
    public void A_limit_ends_a_native_function_and_the_last_line_names_it(string script, string limit)
    {
        Assert.NotEqual(ExitCode.Ok, RunPython(script, fuel: 2_000_000));
        Assert.Matches($"(?i){limit}", _errors.ToString().TrimEnd().Split('\n')[^1]);
    }

    [Fact]
    public void Fuel_ends_an_endless_program()
    {
        Assert.Equal(ExitCode.Crashed, RunPython("while True: pass", fuel: 100_000));
        Assert.Contains("--fuel", _errors.ToString());
    }
}
