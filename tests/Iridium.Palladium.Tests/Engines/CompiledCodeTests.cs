using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Jit;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Engines;

/// <summary>Compiled code matches the interpreter: after every slice, both machines are identical.</summary>
public sealed class CompiledCodeTests
{
    private const int MaxSlices = 3000;

    /// <summary>The sample grammar.py is left out: it is only for the parser, and does not compile.</summary>
    public static TheoryData<string> Language => In("Samples/shop.py", "Code/Programs/*.py", "Snapshots/Programs/*.py");

    public static TheoryData<string> Library => In("Library/Python/*.py");

    [Theory]
    [MemberData(nameof(Library))]
    [Trait("Category", "Long")]
    public void Compiled_modules_of_the_library_agree_with_the_interpreter(string file) =>
        Compiled_code_agrees_with_the_interpreter(file);

    [Theory]
    [MemberData(nameof(Language))]
    public void Compiled_code_agrees_with_the_interpreter(string file) =>
        AssertAgreement(file, Vm.Isa.Limits.Default, isEager: false);

    /// <summary>
    /// The small limit has the memory recounted in the middle of instructions, while registers are on the thread's
    /// stack.
    /// </summary>
    [Theory]
    [InlineData(false, 400_000)]
    [InlineData(true, 400_000)]
    [InlineData(true, 64 << 20)]
    [Trait("Category", "Long")]
    public void Both_engines_agree_when_operands_change_and_calls_end_unusually(bool isEager, int heapBytes) =>
        Assert.Equal(
            File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Engines", "transitions.out"))
                .ReplaceLineEndings("\n"),
            AssertAgreement(
                Path.Combine("Engines", "transitions.py"),
                Vm.Isa.Limits.Default with
                {
                    HeapBytes = heapBytes,
                },
                isEager
            )
        );

    /// <param name="isEager">
    /// Whether the script's functions are compiled before they run, and so for all kinds of operands.
    /// </param>
    /// <returns>What the program has printed.</returns>
    private static string AssertAgreement(string file, Vm.Isa.Limits limits, bool isEager)
    {
        PythonScript script = Compile(file);
        var output = new System.Text.StringBuilder();
        // Each engine has its own image, because compiled functions are shared by all machines that run one.
        (VerifiedImage plain, VerifiedImage hot) = (Verify(script, limits), Verify(script, limits));
        foreach (FunctionBody body in hot.Values!.Functions.Where(body => isEager && body.Code.Module == 0))
            body.Compile();
        (PythonMachine interpreted, PythonMachine compiled) = (
            new PythonMachine(plain, limits),
            new PythonMachine(hot, limits)
        );
        var engine = new JitEngine(hotFuel: 1);
        var random = new Random(1);
        for (int slice = 0; slice < MaxSlices; slice++)
        {
            int fuel = random.Next(1, slice < 100 ? 300 : 20_000);
            List<VmEffect> expected = [],
                effects = [];
            RunResult result = Interpreter.Instance.Run(interpreted, fuel, expected);
            RunResult other = engine.Run(compiled, fuel, effects);
            Assert.True(
                result == other,
                $"{result}\n{other}\n{compiled.Values.Exceptions.Uncaught}\n{compiled.Values.NativeFault}"
            );
            Assert.Equal(expected, effects);
            output.AppendJoin("", effects.OfType<VmEffect.Print>().Select(print => print.Text));
            if (slice % 7 == 0 || result.Ended)
            {
                byte[] snapshot = Snapshot.Take(interpreted);
                Assert.Equal(snapshot, Snapshot.Take(compiled));
                // One engine resumes a loop that the other has paused.
                if (slice % 3 == 0)
                    (interpreted, compiled) = (
                        Restore(Snapshot.Take(compiled), plain, limits),
                        Restore(snapshot, hot, limits)
                    );
            }
            if (result.Ended)
                break;
            if (result.Stop != Stop.Waiting)
                continue;
            HostReply reply = ReplyTo(interpreted, slice);
            interpreted.Reply(reply);
            compiled.Reply(reply);
        }
        return output.ToString();
    }

    /// <summary>A durable program is replayed up to a fuel count, on either engine and from any snapshot.</summary>
    [Trait("Category", "Long")]
    [Theory]
    [MemberData(nameof(Language))]
    [MemberData(nameof(Library))]
    public void Neither_fast_paths_nor_snapshots_change_what_a_program_pays(string file)
    {
        PythonScript script = Compile(file);
        VerifiedImage image = Verify(script);
        (PythonMachine fast, PythonMachine stepped) = (new PythonMachine(image), new PythonMachine(image));
        for (int slice = 0; !fast.State.Ended && fast.FuelUsed < 1_000_000; slice++)
        {
            Stop stop = Interpreter.Instance.Run(fast, 500 + fast.FuelUsed / 8, []).Stop;
            while (stepped.State.Stop == Stop.OutOfFuel && (stop != Stop.OutOfFuel || stepped.FuelUsed < fast.FuelUsed))
                Interpreter.Step(stepped, 1, []);
            Assert.Equal((stepped.FuelUsed, stepped.Values.Meter.Used), (fast.FuelUsed, fast.Values.Meter.Used));
            if (stop == Stop.OutOfFuel)
                fast = Restore(Snapshot.Take(fast), image);
            if (stop != Stop.Waiting)
                continue;
            fast.Reply(ReplyTo(fast, slice));
            stepped.Reply(ReplyTo(stepped, slice));
        }
    }

    /// <summary>A stale value in a register would count as the program's memory, but not after a snapshot.</summary>
    [Theory]
    [MemberData(nameof(Language))]
    [MemberData(nameof(Library))]
    [Trait("Category", "Long")]
    public unsafe void No_register_is_live_before_it_is_written(string file)
    {
        PythonScript script = Compile(file);
        foreach (FunctionBody body in Verify(script).Values!.Functions)
        {
            body.Prepare();
            AssertDead(body, 0, body.Variables);
            for (int index = 0; index < body.Code.Length; index++)
                if (body.Start[index].Plain == Vm.Isa.Opcode.Callv)
                    AssertDead(body, index + 1, body.Start[index].A / Op.Bytes + 1);
        }

        static void AssertDead(FunctionBody body, int instruction, int first)
        {
            for (int register = first; register < body.Registers; register++)
                if (body.IsLive(instruction, register))
                    Assert.Fail($"{body.Code.Name}: register {register} at {instruction}");
        }
    }

    /// <summary>
    /// A pool thread has 1.5 MB of stack, and on some systems less. A stack overflow ends the process.
    /// </summary>
    [Fact]
    public void Deep_calls_of_a_long_function_leave_room_on_the_native_stack()
    {
        string[] lines =
        [
            "box.a = box.b + n * 3",
            "items[n % 2] = items[0] + 1.5",
            "box.add(len(items))",
            "n = n + 7 // (n + 2)",
        ];
        var source = new System.Text.StringBuilder(
            "def deep(n, box, items):\n    if n == 0:\n        return 0\n    size = n\n"
        );
        for (int line = 0; line < 60; line++)
            source.Append($"    {lines[line % lines.Length]}\n");
        source.Append(
            """
                return deep(size - 1, box, items) + 1

            class Box:
                a, b = 1, 2
                def add(self, number):
                    self.b = number

            for turn in range(40):
                result = deep(900, Box(), [1, 2])
            print(result)
            """
        );
        PythonScript script = PythonScript.Compile(source.ToString());
        Assert.Empty(script.Errors);
        var machine = new PythonMachine(Verify(script));
        List<VmEffect> effects = [];
        var thread = new Thread(
            () =>
            {
                var engine = new JitEngine(hotFuel: 1);
                while (!engine.Run(machine, 1_000_000, effects).Ended)
                    Assert.Null(machine.Values.Exceptions.Uncaught);
            },
            maxStackSize: 512 << 10
        );
        thread.Start();
        thread.Join();
        Assert.Equal("900\n", string.Concat(effects.OfType<VmEffect.Print>().Select(print => print.Text)));
        Assert.Contains(machine.Values.Program.Functions, function =>
            function is { Compiled: not null, Code.Name: "deep" }
        );
    }

    [Fact]
    public void Code_that_meets_other_operands_is_compiled_again()
    {
        var machine = new PythonMachine(
            Verify(
                PythonScript.Compile(
                    "def twice(x): return x + x\nfor x in 1, 0.5:\n    for _ in range(50_000): twice(x)"
                )
            )
        );
        FunctionBody twice = machine.Values.Program.Functions.Single(body => body.Code.Name == "twice");
        var versions = new HashSet<CompiledBody?>();
        for (var engine = new JitEngine(hotFuel: 1); !engine.Run(machine, 500, []).Ended; )
            versions.Add(twice.Compiled);
        Assert.Equal(2, versions.OfType<CompiledBody>().Count());
    }

    [Fact]
    public void Host_requests_do_not_make_a_function_hot()
    {
        var machine = new PythonMachine(Verify(PythonScript.Compile("import time\nfor _ in range(500): time.time()")));
        var waiting = new Queue<Action>();
        for (var engine = new JitEngine(waiting.Enqueue); !engine.Run(machine, 1_000_000, []).Ended; )
            if (machine.PendingRequest is { } request)
                machine.Reply(Tests.Library.ScriptRunner.ReplyTo(request, 1));
        Assert.Empty(waiting);
    }

    /// <summary>
    /// The interpreter that runs <c>fail</c> for <c>middle</c> then runs the handler in <c>outer</c>, which is
    /// compiled.
    /// </summary>
    [Fact]
    public void A_failure_in_native_code_spills_a_frame_below_the_one_that_entered_compiled_code()
    {
        var machine = new PythonMachine(
            Verify(
                PythonScript.Compile(
                    """
                    def fail(): raise KeyError
                    def middle(): fail()
                    def outer():
                        total = 0
                        try: middle()
                        except KeyError: pass
                        for number in range(10_000): total += number
                        try: hash([])
                        except TypeError: print(total)
                    outer()
                    """
                )
            )
        );
        FunctionBody Find(string name) =>
            machine.Values.Program.Functions.Single(body => body.Code is { Module: 0 } code && code.Name == name);
        Find("middle").Compile();
        Find("outer").Compile();
        // Without its first entry point, outer is interpreted until its handler.
        FunctionBody outer = Find("outer");
        unsafe
        {
            outer.Start->Code = outer.Tiering!.CodeAt(0);
        }
        List<VmEffect> effects = [];
        Assert.Equal(Stop.Halted, Interpreter.Instance.Run(machine, 1_000_000, effects).Stop);
        Assert.Equal("49995000\n", string.Concat(effects.OfType<VmEffect.Print>().Select(print => print.Text)));
    }

    [Fact]
    public void A_presized_dict_does_not_outgrow_one_that_began_empty()
    {
        var heap = Heap.Unlimited();
        for (int reserved = 1; reserved <= 16; reserved++)
        {
            (DictObject presized, DictObject grown) = (new DictObject(heap), new DictObject(heap));
            presized.Reserve(heap.Meter, reserved);
            for (int count = 1; count <= 40; count++)
            {
                presized.TrySet(heap, count, Value.None);
                grown.TrySet(heap, count, Value.None);
                if (count >= reserved)
                    Assert.True(presized.Size <= grown.Size, $"{count} keys, room for {reserved}");
            }
        }
    }

    /// <summary>Left to itself, .NET would translate a function on the thread that first calls it.</summary>
    [Fact]
    public void Machine_code_is_generated_by_the_thread_that_compiles()
    {
        PythonScript script = PythonScript.Compile("while True: pass");
        // The first round gets the compiler's own methods translated.
        long[] translated = [TranslateMain(), TranslateMain()];
        Assert.True(translated[1] > 0);

        long TranslateMain()
        {
            var waiting = new Queue<Action>();
            new JitEngine(waiting.Enqueue, hotFuel: 1).Run(new PythonMachine(Verify(script)), 100_000, []);
            Action compile = Assert.Single(waiting);
            long before = System.Runtime.JitInfo.GetCompiledMethodCount(currentThread: true);
            compile();
            return System.Runtime.JitInfo.GetCompiledMethodCount(currentThread: true) - before;
        }
    }

    private static PythonScript Compile(string file)
    {
        PythonScript script = PythonScript.Compile(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, file)));
        Assert.Empty(script.Errors);
        return script;
    }

    private static TheoryData<string> In(params string[] patterns) =>
        [
            .. from pattern in patterns
            from file in Directory.GetFiles(AppContext.BaseDirectory, pattern).Order()
            select Path.GetRelativePath(AppContext.BaseDirectory, file),
        ];

    private static HostReply ReplyTo(PythonMachine machine, int slice) =>
        machine.PendingRequest!.Value.Kind switch
        {
            HostRequestKind.Clock => new HostReply.Milliseconds(1_700_000_000_000 + slice),
            HostRequestKind.Random => new HostReply.Number(slice * 31_415_927),
            // A sleep, which completes at once.
            HostRequestKind.Function => new FunctionReply.Result(Vm.Values.Value.None),
            _ => new HostReply.End(),
        };

    private static PythonMachine Restore(byte[] snapshot, VerifiedImage image, Vm.Isa.Limits? limits = null)
    {
        RestoreResult restored = Snapshot.Restore(snapshot, image, limits);
        Assert.True(restored.Succeeded, restored.ToText());
        return (PythonMachine)restored.Machine;
    }

    private static VerifiedImage Verify(PythonScript script, Vm.Isa.Limits? limits = null) =>
        Verifier.Verify(script.Image!, limits ?? Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!;
}
