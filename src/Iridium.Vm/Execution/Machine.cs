using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Execution;

/// <summary>
/// The state of one running program, which an <see cref="IEngine"/> advances. Images of versions 0 and 1 run on an
/// <see cref="AssemblyMachine"/>, and those of version 2 on a <c>PythonMachine</c>. This type is not thread-safe.
/// </summary>
public abstract class Machine
{
    internal long Fuel;
    internal long Output;
    internal RunResult Last;
    internal HostRequest Request;

    private protected Machine(Limits limits) => Limits = limits;

    /// <summary>The identifier of the run in its events.</summary>
    public Guid Id { get; init; }

    /// <summary>The program's image. For a REPL, this is the program as entered so far.</summary>
    public abstract VerifiedImage Image { get; }

    /// <summary>The machine's resource limits.</summary>
    public Limits Limits { get; }

    /// <summary>
    /// Watches the slices for work that native functions did not charge; null for none. It can be changed between
    /// slices. Leave it null during a replay. When it trips, the engine throws a <see cref="HostFailureException"/>. An
    /// <see cref="AssemblyMachine"/> has no native functions, and ignores it.
    /// </summary>
    internal IBackstop? Backstop { get; set; }

    /// <summary>The byte address of the next instruction or, after a crash, of the faulting one.</summary>
    public abstract int ProgramCounter { get; }

    /// <summary>The fuel used since the machine was created, or since a complete program started in a REPL.</summary>
    public long FuelUsed => Fuel;

    /// <summary>The UTF-8 bytes printed since the machine was created, or since a line started in a REPL.</summary>
    public long OutputBytes => Output;

    /// <summary>The result of the last slice, or <see cref="Stop.OutOfFuel"/> before the first.</summary>
    public RunResult State => Last;

    /// <summary>The request of a machine in <see cref="Stop.Waiting"/>; otherwise null.</summary>
    public HostRequest? PendingRequest => Last.Stop == Stop.Waiting ? Request : null;

    /// <summary>Whether an engine can run the machine: it has not ended, and does not wait for its host.</summary>
    internal bool CanRun => !Last.Ended && Last.Stop != Stop.Waiting;

    /// <summary>Creates the kind of machine that an image needs, at the start of its program.</summary>
    /// <param name="image">The program to run.</param>
    /// <param name="limits">The resource limits, or null for the defaults.</param>
    /// <param name="id">The identifier of the run in its events.</param>
    public static Machine Create(VerifiedImage image, Limits? limits = null, Guid id = default) =>
        image is IMachineFactory factory ? factory.Create(limits, id) : new AssemblyMachine(image, limits) { Id = id };

    /// <summary>Replies to <see cref="PendingRequest"/> and advances to the next instruction.</summary>
    /// <exception cref="InvalidOperationException">No request is pending, or the reply does not match it.</exception>
    public void Reply(HostReply reply)
    {
        if (Last.Stop != Stop.Waiting)
            throw new InvalidOperationException("No request is pending.");
        Deliver(reply);
    }

    /// <summary>Interrupts a paused or waiting program, as Ctrl+C does. Run the machine afterwards.</summary>
    /// <returns>False if the program has ended, or its language cannot handle an interrupt.</returns>
    public virtual bool Interrupt() => false;

    /// <summary>Ends a program that has not ended with <see cref="Fault.FuelLimit"/>. No handler runs.</summary>
    public void EndAtFuelLimit()
    {
        if (!Last.Ended)
            Last = new RunResult(Stop.Crashed, Fault.FuelLimit, (int)Fault.FuelLimit, 0);
    }

    /// <summary>Runs one slice of a machine that <see cref="CanRun"/>.</summary>
    /// <param name="tiering">
    /// When to compile hot code, for a machine that has its own compiler; null to interpret everything.
    /// </param>
    internal abstract RunResult RunSlice(long fuel, List<VmEffect> effects, TieringPolicy? tiering);

    /// <summary>Runs exactly one instruction of a machine that <see cref="CanRun"/>.</summary>
    internal abstract RunResult RunInstruction(List<VmEffect> effects);

    /// <inheritdoc cref="Snapshot.Take(Machine)"/>
    internal abstract byte[] TakeSnapshot();

    /// <summary>Whether an instruction starts at a byte address inside the code section.</summary>
    internal abstract bool IsInstructionStart(int address);

    /// <summary>Remembers the registers, for a trace.</summary>
    /// <returns>A function that describes how they have changed since.</returns>
    internal abstract Func<string> WatchRegisters();

    /// <summary>Completes the instruction that waits for a reply.</summary>
    /// <exception cref="InvalidOperationException">The reply does not match the request.</exception>
    private protected abstract void Deliver(HostReply reply);
}
