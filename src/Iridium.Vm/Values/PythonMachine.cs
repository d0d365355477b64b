using System.Globalization;
using System.Text;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// The machine of a version 2 image, as its host sees it. The program's frames and objects are in
/// <see cref="Values"/>, which a rollback replaces. This type is not thread-safe.
/// </summary>
internal sealed class PythonMachine : Machine
{
    /// <summary>A trace shows a longer string only by its type.</summary>
    private const int MaxTracedLength = 40;

    /// <summary>Creates a machine at the start of a program.</summary>
    /// <param name="limits">The resource limits, or null for the defaults.</param>
    /// <exception cref="ArgumentException">The image does not have version 2.</exception>
    public PythonMachine(VerifiedImage image, Limits? limits = null)
        : base(limits ?? Limits.Default)
    {
        ProgramCode program = image.Values
            ?? throw new ArgumentException("The image is an assembly program. Use Machine.Create.", nameof(image));
        Image = image;
        Values = new ValueMachine(program, Limits);
    }

    /// <inheritdoc/>
    public override VerifiedImage Image { get; }

    /// <inheritdoc/>
    public override int ProgramCounter => Image.AddressOf(Values.Instruction);

    /// <summary>The program's frames, variables and objects.</summary>
    public ValueMachine Values { get; private set; }

    /// <summary>
    /// While a <see cref="HostRequestKind.Function"/> is pending, a tuple of the function's name and arguments;
    /// otherwise null. The program owns these objects.
    /// </summary>
    public TupleObject? PendingCall => PendingRequest?.Call;

    /// <summary>Observes each reply before it is delivered.</summary>
    internal Action<HostReply>? Replying { get; set; }

    /// <summary>Raises KeyboardInterrupt in a paused or waiting program. Run the machine afterwards.</summary>
    /// <returns>False if the program has ended.</returns>
    public override bool Interrupt()
    {
        if (Last.Ended)
            return false;
        ValueInterpreter.Interrupt(this);
        return true;
    }

    /// <summary>
    /// Starts a call after the top-level code or the previous call has completed. Run the machine afterwards.
    /// </summary>
    [Bounded("Only the host calls it, with arguments that it has charged for.")]
    internal void Begin(Value callee, ReadOnlySpan<Value> arguments, DictObject? keywords = null)
    {
        // The output limit applies per call.
        Values.Output = 0;
        Value[] given = arguments.ToArray();
        ValueInterpreter.RunForHost(this, values => values.Begin(callee, given, keywords));
    }

    /// <summary>Calls a function, whose result answers the pending request. Run the machine afterwards.</summary>
    [Bounded("Only the host calls it.")]
    internal void ReplyWithCall(Value callee) =>
        ValueInterpreter.RunForHost(this, values => values.Continuation.ReplyWithCall(values, callee));

    /// <summary>Aborts the current call.</summary>
    internal void Abandon()
    {
        HostControl.Abandon(Values);
        Fuel += Values.Meter.TakeDebt();
        Last = new RunResult(Stop.Halted, Fault.None, 0, 0);
    }

    /// <summary>Restores the values of an earlier copy. Fuel used since then stays used.</summary>
    internal void RollBackTo(PythonMachine earlier)
    {
        Values = earlier.Values;
        Last = earlier.Last;
    }

    internal override RunResult RunSlice(long fuel, List<VmEffect> effects, TieringPolicy? tiering) =>
        ValueInterpreter.Run(this, fuel, effects, tiering);

    internal override RunResult RunInstruction(List<VmEffect> effects) => ValueInterpreter.Step(this, effects);

    internal override byte[] TakeSnapshot() => ValueSnapshot.Take(this);

    internal override bool IsInstructionStart(int address) =>
        (address - Image.CodeStart) % EncodedInstruction.Bytes == 0;

    internal override Func<string> WatchRegisters()
    {
        Value[] before = Values.Stack.CopyRegisters();
        int depth = Values.Stack.Depth;
        return () => Values.Stack.Depth == depth ? DescribeChanges(before, Values.Stack.CopyRegisters()) : "";
    }

    private protected override void Deliver(HostReply reply)
    {
        Values.Continuation.CheckReply(reply);
        Replying?.Invoke(reply);
        ValueInterpreter.RunForHost(this, values => values.Continuation.Reply(values, reply));
    }

    [Bounded("Only a debugger calls it, and a frame has at most 255 registers.")]
    private static string DescribeChanges(Value[] before, Value[] after)
    {
        var text = new StringBuilder();
        for (int register = 0; register < Math.Min(before.Length, after.Length); register++)
        {
            Value value = after[register];
            if (PlainData.AreSame(before[register], value))
                continue;
            // An object's contents can be arbitrarily large, or cyclic.
            bool isShort = value.Ref is not (HeapObject or string { Length: > MaxTracedLength });
            text.Append(CultureInfo.InvariantCulture, $" ${register}=");
            text.Append(isShort ? value.ToString() : $"<{Classes.Of(value).Name}>");
        }
        return text.ToString().TrimStart();
    }
}
