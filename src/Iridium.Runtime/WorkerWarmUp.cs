using System.IO.Compression;
using System.Reflection;
using Google.Protobuf;
using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Hooks;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Wire;
using Iridium.Runtime.Workers;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Jit;

namespace Iridium.Runtime;

/// <summary>Prepares a worker before it is confined.</summary>
internal static class WorkerWarmUp
{
    private const string Source = """
        total = 0

        def add(number: int, unit="", *others) -> int:
            global total
            total += number
            return total

        def check(request):
            return 1 / request["number"]
        """;

    /// <summary>Loads everything that a worker can ever need, because a confined process cannot open a file.</summary>
    public static void PrepareManaged(WorkerSettings settings)
    {
        // This builds Python's library on another core, and a confined process could not start the thread for it.
        ProgramCompiler.WarmUp(buildsPrelude: false);
        LoadReferences(typeof(WorkerWarmUp).Assembly, []);
        LoadNativeLibraries();
        if (settings.IsSpare)
            RunCall(settings.UsesJit);
    }

    /// <summary>Does the same for a native worker, which has no code to load or to compile.</summary>
    public static void PrepareNative()
    {
        ProgramCompiler.WarmUp(buildsPrelude: false);
        // This opens /dev/urandom.
        _ = Guid.NewGuid();
    }

    private static void LoadReferences(Assembly assembly, HashSet<string> seen)
    {
        foreach (AssemblyName name in assembly.GetReferencedAssemblies().Where(name => seen.Add(name.Name!)))
        {
            try
            {
                LoadReferences(Assembly.Load(name), seen);
            }
            catch (FileNotFoundException)
            {
                // A facade can refer to an assembly that the application does not have, and therefore does not use.
            }
        }
    }

    private static void LoadNativeLibraries()
    {
        _ = Hashes.Instance.Sha256([0]);
        _ = Guid.NewGuid();

        _ = new NullabilityInfoContext();
        using var compressor = new DeflateStream(Stream.Null, CompressionLevel.Fastest);
        compressor.WriteByte(0);
    }

    /// <summary>Runs the code of a call once, so that a spare worker answers its first call quickly.</summary>
    private static void RunCall(bool usesJit)
    {
        IEngine engine = usesJit ? new JitEngine(_ => { }) : Interpreter.Instance;
        var images = new ImageCache();
        var image = Blob.Of(PythonScript.Compile(Source, "warm_up.py").Image);
        var template = Template.For(images.Verify(image), image.Hash, "warm_up.py", ProgramKind.Service);
        var id = new ProgramId(ProgramId.DefaultTenant, "warm-up");
        var limits = new RecordedLimits
        {
            HeapBytes = RuntimeOptions.DefaultHeapBytes,
            StackSlots = Vm.Isa.Limits.Default.StackSlots,
            CallFuel = int.MaxValue,
            PayloadBytes = RuntimeOptions.DefaultPayloadBytes,
        };
        var invoke = new Invoke("add", [.. "[1]"u8], CallMode.Call) { IsJson = true };
        var call = new Request(id, invoke) { Sender = 1, Number = 1 };
        var first = new Step(Program: 1, DateTimeOffset.UtcNow)
        {
            Opening = new Opening(
                id,
                new(template, image),
                RuntimeOptions.Default,
                limits,
                "node",
                false,
                null,
                new byte[16]
            ),
            MayGoLive = true,
            Requests = [new DeliveredRequest(Requester: 1, call, IsLookedUp: false, Stored: null)],
            Pace = Pace.Running,
            Commit = CommitRule.Shutdown,
        };
        var frames = new WireWriter();
        var step = (Step)Transmit(first);
        StepResult result = new HostedProgram(step.Opening!, step.Now, images, engine).Run(step);
        frames.Frame(new Answer(1, result));
        var stored = new StoredProgram(new StoredEntry(1, step.Now, result.Commit!.Snapshot), [], OutputEnd: 0);
        _ = new HostedProgram(step.Opening! with { Stored = stored }, step.Now, images, engine);

        // Compiling the code of an ask and of its traceback would take longer than the first ask's deadline.
        template = new Template(template) { Deployment = id.Name, Handlers = "hook.check check Own" };
        IEnumerable<AskItem> asks =
            from number in Enumerable.Range(0, 2)
            let json = ByteString.CopyFromUtf8($$"""{"number": {{number}}}""")
            let asked = new StoredEvent { Type = "hook.check", Json = json }
            select new AskItem(asked.ToByteArray(), new byte[16], TimeSpan.MaxValue, []);
        var ask = (AskHook)Transmit(new AskHook(id.Tenant, new(template, image), limits, [.. asks], TimeSpan.MaxValue));
        using var runner = new AskRunner(ask, images, engine, () => TimeSpan.Zero, _ => 0, default);
        frames.Frame(new Answer(2, runner.RunTurn()!));
    }

    private static WorkerRequest Transmit(WorkerRequest request)
    {
        var frames = new WireWriter();
        frames.Frame(new WorkerMessage(1, ProgramId.DefaultTenant, request));
        var reader = new WireReader(frames.Take()[WireWriter.HeaderBytes..], new SharedValues());
        return Wire.WireFormat.Read<WorkerMessage>(reader).Request;
    }
}
