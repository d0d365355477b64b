using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;
using Iridium.Vm.Jit;
using Iridium.Vm.Tests.Programs;

namespace Iridium.Vm.Tests.Execution;

public sealed class SnapshotTests
{
    /// <summary>Programs that run very long are snapshotted only at each of their first instructions.</summary>
    private const int MaxSteps = 2_000;

    public static TheoryData<string> Names => [.. GoldenProgram.All.Select(program => program.Name)];

    /// <summary>
    /// The machine is snapshotted and restored after each instruction, so any state that a snapshot loses changes the
    /// result.
    /// </summary>
    [Theory]
    [MemberData(nameof(Names))]
    public void A_program_survives_a_snapshot_after_every_instruction(string name)
    {
        GoldenProgram program = GoldenProgram.All.Single(candidate => candidate.Name == name);
        VerifiedImage image = program.Assemble();
        var machine = new AssemblyMachine(image, program.Limits) { Id = new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11) };
        var effects = new List<VmEffect>();
        var replies = new Queue<HostReply>(program.Replies);
        for (int step = 0; step < MaxSteps && !machine.State.Ended; step++)
        {
            if (Interpreter.Step(machine, 1, effects).Stop == Stop.Waiting)
            {
                machine = Through(machine, image, program.Limits);
                machine.Reply(replies.Dequeue());
            }
            machine = Through(machine, image, program.Limits);
        }
        if (!machine.State.Ended)
            effects.AddRange(GoldenProgram.Run(Interpreter.Instance, machine, 100_000, replies));
        program.Check(machine, effects);
    }

    /// <summary>
    /// The engines take turns, each resuming the other's snapshot. A fuel of 1 ends each slice at the first possible
    /// point.
    /// </summary>
    [Theory]
    [MemberData(nameof(Names))]
    public void A_program_resumes_in_another_engine_from_any_snapshot(string name)
    {
        GoldenProgram program = GoldenProgram.All.Single(candidate => candidate.Name == name);
        VerifiedImage image = program.Assemble();
        JitEngine.CompileAll(image, speculates: false);
        IEngine[] engines = [new JitEngine(), new Debugger(), Interpreter.Instance];
        var machine = new AssemblyMachine(image, program.Limits);
        var effects = new List<VmEffect>();
        var replies = new Queue<HostReply>(program.Replies);
        for (int slice = 0; slice < MaxSteps && !machine.State.Ended; slice++)
        {
            engines[slice % engines.Length].Run(machine, 1, effects);
            machine = Through(machine, image, program.Limits);
            if (machine.PendingRequest is not null)
                machine.Reply(replies.Dequeue());
        }
        if (!machine.State.Ended)
            effects.AddRange(GoldenProgram.Run(engines[0], machine, 100_000, replies));
        program.Check(machine, effects);
    }

    private static AssemblyMachine Through(AssemblyMachine machine, VerifiedImage image, Limits limits)
    {
        byte[] snapshot = Snapshot.Take(machine);
        RestoreResult restored = Snapshot.Restore(snapshot, image, limits);
        Assert.True(restored.Succeeded, restored.ToText());
        Assert.Equal(snapshot, Snapshot.Take(restored.Machine));
        Assert.Equal(machine.Id, restored.Machine.Id);
        Assert.Equal(machine.State with { FuelUsed = 0 }, restored.Machine.State);
        Assert.Equal(machine.PendingRequest, restored.Machine.PendingRequest);
        return (AssemblyMachine)restored.Machine;
    }

    private static readonly VerifiedImage Image = VerifiedImage.FromCode([0, 0, 0, 7, 44, 0, 0, 0, 43, 0, 0, 0]);

    private static byte[] TakeSnapshot()
    {
        var machine = new AssemblyMachine(Image);
        Interpreter.Instance.Run(machine, 100, []);
        return Snapshot.Take(machine);
    }

    private static SnapshotError RejectOf(byte[] bytes, VerifiedImage? image = null, Limits? limits = null)
    {
        RestoreResult restored = Snapshot.Restore(bytes, image ?? Image, limits);
        Assert.NotEmpty(restored.ToText());
        return restored.Error;
    }

    [Fact]
    public void An_invalid_snapshot_has_a_named_error()
    {
        byte[] snapshot = TakeSnapshot();
        Assert.Equal(SnapshotError.None, RejectOf(snapshot));
        Assert.Equal(SnapshotError.Magic, RejectOf([]));
        Assert.Equal(SnapshotError.Length, RejectOf(snapshot[..100]));
        Assert.Equal(SnapshotError.Checksum, RejectOf(snapshot[..^1]));
        Assert.Equal(SnapshotError.Checksum, RejectOf([.. snapshot, 0]));
        Assert.Equal(SnapshotError.Program, RejectOf(snapshot, VerifiedImage.FromCode([5, 0, 0, 0])));
        Assert.Equal(SnapshotError.Limits, RejectOf(snapshot, limits: Limits.Default with { StackSlots = 0 }));
        Assert.Equal(
            SnapshotError.None,
            RejectOf(snapshot, limits: Limits.Default with { StackSlots = 1, HeapBytes = 64 })
        );
        Assert.Equal(SnapshotError.Limits, RejectOf(snapshot, limits: Limits.Default with { HeapBytes = 63 }));
        byte[] newer = [.. snapshot];
        newer[4]++;
        Assert.Equal(SnapshotError.Version, RejectOf(newer));
    }

    [Fact]
    public void Every_changed_bit_is_noticed()
    {
        byte[] snapshot = TakeSnapshot();
        for (int bit = 0; bit < snapshot.Length * 8; bit++)
        {
            byte[] changed = [.. snapshot];
            changed[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.NotEqual(SnapshotError.None, RejectOf(changed));
        }
    }

    [Fact]
    public void A_snapshot_is_as_small_as_what_was_used()
    {
        var machine = new AssemblyMachine(Image);
        Assert.Equal(244, Snapshot.Take(machine).Length);
    }
}
