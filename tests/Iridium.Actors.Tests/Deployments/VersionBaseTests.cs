using Iridium.Actors.Tests.Runtime;
using Iridium.Palladium;
using Iridium.Runtime.Debugger;
using Iridium.Runtime.Deployments;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Actors.Tests.Deployments;

/// <summary>A program that starts from its version's base cannot be told from one that runs all of its code.</summary>
public sealed class VersionBaseTests
{
    private const string Imports = """
        import collections, dataclasses, functools, host, logging, os, random, re, sys, time, uuid
        from iridium import me, send
        log = logging.getLogger("shop")
        @dataclasses.dataclass
        class Line:
            name: str
            count: int = 1
            seen = []
        Point = collections.namedtuple("Point", "x y")
        rows = [{"name": f"row {n}", "point": Point(n, n), "tags": {str(n), "all"}} for n in range(150)]
        word = re.compile(r"\w+")
        marks = [id(Line), hash("text"), sys.argv, dict(os.environ), __name__]

        """;

    private const string Functions = """

        @functools.lru_cache
        def square(n): return n * n
        def change(n, kept=[]):
            kept.append(n)
            row = rows[n % len(rows)]
            match n % 7:
                case 0: Line.seen.append(Line(f"line {n}"))
                case 1: rows.remove(row)
                case 2: rows.insert(0, {**row, "new": object()})
                case 3: setattr(collections, f"extra{n}", row)
                case 4: setattr(Line, f"method{n}", eval(f"lambda self: {n}"))
                case 5: row["name"] += word.match("longer").group()
                case 6: row["tags"].add(square(n))
            return repr([kept, id(row), list(row["tags"]), Line.seen, random.random(), uuid.uuid4(), marks, effect])
        def hog():
            marks.append("undone")
            while True: marks.append([0] * 1000)
        """;

    private static readonly RecordedLimits Limits = new() { HeapBytes = 1 << 20, CallFuel = 1_000_000 };

    [Theory]
    [InlineData("effect = None", Stop.Halted)]
    [InlineData("effect = print('loaded')", Stop.OutOfFuel)]
    [InlineData("effect = log.warning('loaded')", Stop.Waiting)]
    [InlineData("effect = time.time() > 0", Stop.Waiting)]
    [InlineData("effect = random.random()", Stop.Waiting)]
    [InlineData("effect = uuid.uuid4()", Stop.Waiting)]
    [InlineData("effect = me().name", Stop.Waiting)]
    [InlineData("effect = host.charge('import')", Stop.Waiting)]
    [InlineData("def later(): marks.append('timer')\neffect = send(later, after=0)", Stop.Waiting)]
    [InlineData("effect = open('/tmp/notes', 'w').write('text')", Stop.Waiting)]
    [InlineData("try: effect = [0] * 200_000\nexcept MemoryError: effect = 'refused'", Stop.OutOfFuel)]
    [InlineData("raise ValueError('no')", Stop.OutOfFuel)]
    public void An_instance_behaves_as_one_without_a_base(string statement, Stop end)
    {
        ProgramVersion plain = Compile(Imports + statement + Functions);
        ProgramVersion based = WithBase(plain);

        Assert.Equal(end, Snapshot.Restore(BaseOf(based).Bytes, based.Image).Machine!.State.Stop);
        Assert.Equal(Transcript(plain), Transcript(based));

        static List<string> Transcript(ProgramVersion code)
        {
            var driver = new RuntimeDriver();
            DrivenProgram program = driver.Add("shop", code);
            List<string> seen = [];
            foreach (int step in Enumerable.Range(0, 9))
            {
                // Time passes with each slice, and a call's time is a part of the seed of its random numbers.
                driver.Run();
                driver.Wait(DateTimeOffset.UnixEpoch.AddYears(60 + step) - driver.Now);
                DrivenRequest call = step == 1 ? driver.Call("shop", "hog") : driver.Call("shop", "change", step);
                bool wantsSnapshot = step == 5;
                program.WantsSnapshot = () => wantsSnapshot && program.Journal.Snapshots.Count < 2;
                driver.Run();
                seen.Add($"{call} after {program.Runtime.Execution.Fuel}");
                if (step % 3 == 0)
                    program.Restart();
            }
            return [.. seen, program.Journal.Output];
        }
    }

    [Theory]
    [InlineData(1 << 20, 1_000_000, true)]
    [InlineData(2 << 20, 1_000_000, true)]
    [InlineData(1 << 19, 1_000_000, false)]
    [InlineData(1 << 20, 6000, false)]
    public void Code_that_may_not_fit_lower_limits_runs_again(int memory, long fuel, bool usesBase)
    {
        var limits = new RecordedLimits { HeapBytes = memory, CallFuel = fuel };

        RuntimeMachine machine = RuntimeMachine.Load(ContextOf(Shop), default, limits, new MachineState());

        Assert.Equal(usesBase, machine.Fuel > 0);
    }

    [Theory]
    [InlineData("x = 1")]
    [InlineData("while True: pass")]
    [InlineData("print('first')\nrows = [str(n) for n in range(5000)]")]
    public void Code_that_is_short_or_endless_or_begins_with_an_effect_has_no_base(string source) =>
        Assert.Empty(Compute(Compile(source), Limits));

    [Fact]
    [Trait("Category", "Long")]
    public void No_module_of_the_library_has_an_effect_when_it_is_imported()
    {
        IEnumerable<string> modules =
            from resource in typeof(StandardLibrary).Assembly.GetManifestResourceNames()
            let name = resource.Split('/')[^1]
            where Palladium.Code.LibrarySources.Has(name) && !name.StartsWith('_') && name != "this"
            select name;
        ProgramVersion code = Compile(string.Concat(modules.Select(name => $"__import__(str('{name}'))\n")));
        var limits = new RecordedLimits { HeapBytes = 64 << 20, CallFuel = int.MaxValue };

        ProgramVersion based = WithBase(code, limits);

        var machine = (PythonMachine)
            Snapshot.Restore(BaseOf(based).Bytes, based.Image, new() { HeapBytes = 64 << 20 }).Machine!;
        Assert.True(machine.State.Stop == Stop.Halted, PythonTraceback.StateOf(machine));
        Assert.NotNull(machine.Values.Modules.Find("logging"));
    }

    [Fact]
    public void A_snapshot_holds_what_differs_and_gives_the_whole_state_back()
    {
        int seed = Random.Shared.Next();
        var random = new Random(seed);
        var driver = new RuntimeDriver();
        DrivenProgram program = driver.Add("shop", Shop);
        for (int calls = 0; calls < 40; calls++)
        {
            driver.Run();
            PythonMachine machine = program.Runtime.Execution.Current!.Python;
            byte[] whole = ValueSnapshot.TakeWhole(machine, null, 0);

            byte[] delta = Snapshot.Take(machine);

            Assert.True(whole.AsSpan().SequenceEqual(BaseOf(Shop).ReadDelta(new(delta.AsMemory(5)))), $"Seed {seed}");
            // The first call seeds a generator of 2,500 bytes.
            int most = calls == 0 ? 100 : 6000 + 600 * calls;
            Assert.True(delta.Length < most, $"Seed {seed}: {delta.Length} of {whole.Length} after {calls} calls");
            driver.Call("shop", "change", random.Next(1000));
        }
    }

    [Fact]
    public void A_corrupt_delta_or_base_is_rejected()
    {
        int seed = Random.Shared.Next();
        var random = new Random(seed);
        var driver = new RuntimeDriver();
        DrivenProgram program = driver.Add("shop", Shop);
        driver.Call("shop", "change", 2);
        driver.Run();
        byte[] delta = Snapshot.Take(program.Runtime.Execution.Current!.Machine);
        byte[] whole = ValueSnapshot.TakeWhole(program.Runtime.Execution.Current!.Python, null, 0);

        Assert.Equal(SnapshotError.Program, Snapshot.Restore(delta, Compile(Source).Image).Error);
        for (int trial = 0; trial < 300; trial++)
        {
            bool isOfBase = trial % 10 == 0;
            VerifiedImage? image = isOfBase ? Load(Shop, Damage(Shop.Image.Files.Base.ToArray())) : Shop.Image;
            Exception? thrown = Record.Exception(() =>
            {
                // Some bytes do not matter, such as the base's memory limit.
                if (image is not null && Snapshot.Restore(isOfBase ? delta : Damage(delta), image).Machine is { } same)
                    Assert.Equal(whole, ValueSnapshot.TakeWhole((PythonMachine)same, null, 0));
            });
            Assert.True(thrown is null, $"Seed {seed}: {thrown}");
        }

        byte[] Damage(byte[] bytes)
        {
            byte[] damaged = bytes[..(random.Next(4) == 0 ? random.Next(1, bytes.Length) : bytes.Length)];
            damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            return damaged;
        }
    }

    [Theory]
    [InlineData(1 << 20, true)]
    [InlineData(1 << 19, false)]
    public void The_debugger_steps_through_the_base_if_it_can_repeat_it(int memoryOfBase, bool repeats)
    {
        ProgramVersion code = WithBase(Compile(Source), new RecordedLimits(Limits) { HeapBytes = memoryOfBase });
        var driver = new RuntimeDriver();
        DrivenProgram program = driver.Add("shop", code);
        driver.Call("shop", "change", 2);
        driver.Run();
        var stored = new StoredHistory([], [.. program.Journal.Entries]);
        var version = new StoredVersion(code.Template, Blob.Of(code.Image.ToBytes()));

        HistoryHandle history = HistorySessions.OpenHere(
            new RecordedHistory(program.Context.Id, [version], stored, RuntimeOptions.Default),
            reached: 0
        );

        Assert.Equal(program.Runtime.Execution.Fuel, history.End);
        Assert.Equal(repeats, history.Start == 0);
        Assert.Equal(repeats, history.RunToBreakpoint([new Breakpoint("program.py", 11)], backward: true));
        Assert.Equal(2, history.GetTimeline().Count());
    }

    private static string Source => $"{Imports}effect = None{Functions}";

    private static ProgramVersion Shop => field ??= WithBase(Compile(Source));

    private static ProgramVersion Compile(string source) =>
        new(
            new Template
            {
                File = "program.py",
                Kind = (int)ProgramKind.Service,
                Arguments = { "fast" },
                Environment = { "MODE=test" },
            },
            DrivenHost.Compile(source)
        );

    private static ProgramContext ContextOf(ProgramVersion code) =>
        new(new ProgramId(ProgramId.DefaultTenant, "other"), code.Template, code.Image, RuntimeOptions.Default);

    private static ProgramVersion WithBase(ProgramVersion code, RecordedLimits? limits = null) =>
        code with
        {
            Image = Load(code, Compute(code, limits ?? Limits))!,
        };

    private static byte[] Compute(ProgramVersion code, RecordedLimits limits) =>
        VersionBase.Compute(ContextOf(code), limits, new CopyRunner(Interpreter.Instance, default));

    private static VerifiedImage? Load(ProgramVersion code, byte[] @base) =>
        Verifier.Verify(ImageFormat.WithBase(code.Image.ToBytes(), @base), null, StandardLibrary.Instance).Image;

    private static BaseSnapshot BaseOf(ProgramVersion code) => ((PythonImage)code.Image).Base!;
}
