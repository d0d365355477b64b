using Iridium.Palladium.Exchange;
using Iridium.Palladium.Tests.Library;
using Iridium.Palladium.Upgrades;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Jit;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Engines;

/// <summary>
/// Runs each <see cref="FrameProgram"/> interpreted, compiled and one instruction at a time, across snapshots, aborted
/// calls and upgrades. With the arguments <c>frames FIRST COUNT</c>, this assembly checks that range of seeds.
/// </summary>
public sealed class FrameFuzzTests
{
    private const int Calls = 12;

    /// <summary>The small limit has the memory recounted in the middle of instructions.</summary>
    private static readonly Vm.Isa.Limits Limits = new() { HeapBytes = 600_000 };

    [Trait("Category", "Long")]
    [Fact]
    public void All_engines_agree_on_random_switches_between_frames()
    {
        int upgrades = Enumerable.Range(0, 3).Sum(Check);
        Assert.NotEqual(0, upgrades);
    }

    internal static void Fuzz(int first, int count)
    {
        int upgrades = 0;
        for (int seed = first; seed < first + count; seed++)
            if (Record.Exception(() => upgrades += Check(seed)) is { } failure)
                Console.WriteLine($"Seed {seed}: {failure}");
        Console.Error.WriteLine($"{count} programs, {upgrades} upgrades");
    }

    /// <returns>The number of upgrades that were accepted.</returns>
    private static int Check(int seed)
    {
        int upgrades = 0;
        var random = new Random(seed);
        var first = new PythonMachine(Compile(seed, 0), Limits);
        first.Values.SetVariable("__name__", "app");
        while (!Interpreter.Instance.Run(first, 1_000_000, []).Ended)
            first.Reply(ScriptRunner.ReplyTo(first.PendingRequest!.Value, seed));
        PythonMachine[] machines = Copy(first, random);
        for (int call = 1; call <= Calls; call++)
        {
            foreach (PythonMachine machine in machines)
                machine.Begin(machine.Values.FindVariable("run"), []);
            for (
                int slices = random.Next(4) == 0 ? random.Next(10) : 1000;
                slices > 0 && !machines[0].State.Ended;
                slices--
            )
                RunSlice(machines, random);
            if (!machines[0].State.Ended)
                Array.ForEach(machines, machine => machine.Abandon());
            if (call % 4 != 0 || Upgrade(machines[1], Compile(seed, call / 4), call / 4) is not { } upgraded)
                continue;
            machines = Copy(upgraded, random);
            upgrades++;
        }
        return upgrades;
    }

    private static void RunSlice(PythonMachine[] machines, Random random)
    {
        (PythonMachine interpreted, PythonMachine compiled, PythonMachine stepped) = (
            machines[0],
            machines[1],
            machines[2]
        );
        int fuel = random.Next(1, random.Next(2) == 0 ? 300 : 5000);
        RunResult result = Interpreter.Instance.Run(interpreted, fuel, []);
        Assert.Equal(result, new JitEngine(hotFuel: 1).Run(compiled, fuel, []));
        while (!stepped.State.Ended && (result.Ended || stepped.FuelUsed < interpreted.FuelUsed))
            Interpreter.Step(stepped, 1, []);
        Assert.NotEqual(Stop.Raised, result.Stop);
        Assert.All(machines, machine => Assert.Null(machine.Values.NativeFault));
        Assert.All(machines, machine =>
            Assert.Equal(
                (interpreted.FuelUsed, interpreted.Values.Meter.Used),
                (machine.FuelUsed, machine.Values.Meter.Used)
            )
        );
        if (!result.Ended && random.Next(4) > 0)
            return;
        byte[] snapshot = Snapshot.Take(interpreted);
        Assert.All(machines, machine => Assert.Equal(snapshot, Snapshot.Take(machine)));
        int restored = random.Next(machines.Length);
        machines[restored] = Restore(snapshot, machines[restored].Image);
    }

    private static PythonMachine? Upgrade(PythonMachine machine, VerifiedImage version, int number) =>
        (
            Upgrader.Run(new UpgradeRequest(machine, version, new IdleHost()) { OldVersionNumber = number })
            as UpgradeResult.Upgraded
        )?.Machine;

    /// <summary>
    /// Each engine has its own image, because compiled functions are shared by all machines that run one.
    /// </summary>
    private static PythonMachine[] Copy(PythonMachine machine, Random random)
    {
        byte[] snapshot = Snapshot.Take(machine),
            image = machine.Image.ToBytes();
        PythonMachine[] copies =
        [
            .. Enumerable
                .Range(0, 3)
                .Select(_ => Restore(snapshot, Verifier.Verify(image, Limits, StandardLibrary.Instance).Image!)),
        ];
        ProgramCode code = copies[1].Image.Values!;
        foreach (
            FunctionBody body in code.Functions.Where(body =>
                !code.Modules[body.Code.Module].IsLibrary && random.Next(4) == 0
            )
        )
            body.Compile();
        return copies;
    }

    private static PythonMachine Restore(byte[] snapshot, VerifiedImage image)
    {
        RestoreResult restored = Snapshot.Restore(snapshot, image, Limits);
        Assert.True(restored.Succeeded, restored.ToText());
        return (PythonMachine)restored.Machine;
    }

    private static VerifiedImage Compile(int seed, int version) =>
        PythonScript.Compile(FrameProgram.Generate(seed, version), "app.py").Verified;

    private sealed class IdleHost : IUpgradeHost
    {
        public HostReply Read(HostRequest request, UpgradeStep step) => ScriptRunner.ReplyTo(request, 1);

        public HostResultData ResultOf(HostCallRequest request, UpgradeStep step) => HostResultData.None;

        public void MergeSchedules(Func<MissingSchedule, bool> isInSource, ReportBuilder report) { }

        public IEnumerable<HeldCall> ListHeldCalls() => [];
    }
}
