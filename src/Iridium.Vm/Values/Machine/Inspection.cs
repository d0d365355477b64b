namespace Iridium.Vm.Values;

/// <summary>
/// The scope in which the host runs native code on a program's values. A replay does not repeat that, so it must leave
/// no trace.
/// </summary>
internal readonly ref struct Inspection
{
    private readonly ValueMachine _machine;
    private readonly Heap _heap;
    private readonly bool _wasInspected;
    private readonly Continuation _continuation;

    public Inspection(ValueMachine machine, Heap payer)
    {
        _machine = machine;
        _heap = machine.Heap;
        _wasInspected = machine.Introspection.IsInspected;
        _continuation = machine.Continuation;
        machine.Heap = payer;
        machine.Meter = payer.Meter;
        machine.Introspection.IsInspected = true;
        machine.Continuation.Outcome = NativeOutcome.Nothing;
    }

    public void Dispose()
    {
        _machine.Heap = _heap;
        _machine.Meter = _heap.Meter;
        _machine.Introspection.IsInspected = _wasInspected;
        _machine.Continuation = _continuation;
    }
}
