namespace Iridium.Vm.Values;

/// <remarks>
/// Lets the host run native code on a program's values. A replay does not repeat that, so it must leave no trace.
/// </remarks>
public sealed partial class ValueMachine
{
    /// <summary>
    /// Until the result is disposed, native code is charged to another meter, its outcome is dropped, and every
    /// identity reads as 0.
    /// </summary>
    internal Inspection Inspect(Meter payer) => new(this, payer);

    internal readonly ref struct Inspection
    {
        private readonly ValueMachine _machine;
        private readonly (Meter, bool, NativeOutcome, ExceptionObject?, Value, Value[], DictObject?) _saved;

        public Inspection(ValueMachine machine, Meter payer)
        {
            _machine = machine;
            _saved = (
                machine.Meter,
                machine.Introspection.IsInspected,
                machine.Outcome,
                machine._raised,
                machine._callee,
                machine._arguments,
                machine._keywords
            );
            machine.Meter = payer;
            machine.Introspection.IsInspected = true;
            machine.Outcome = NativeOutcome.Nothing;
        }

        public void Dispose() =>
            (
                _machine.Meter,
                _machine.Introspection.IsInspected,
                _machine.Outcome,
                _machine._raised,
                _machine._callee,
                _machine._arguments,
                _machine._keywords
            ) = _saved;
    }
}
