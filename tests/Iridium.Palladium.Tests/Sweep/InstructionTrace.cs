using System.Reflection;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// Steps through a script, collects type feedback for the JIT, and records which operations and fast paths the script
/// uses.
/// </summary>
/// <param name="isCounted">Whether a function's instructions count as covered.</param>
internal sealed unsafe class InstructionTrace(Predicate<FunctionBody> isCounted)
{
    private readonly HashSet<FunctionBody> _bodies = [];
    private readonly HashSet<byte> _codes = [];

    /// <summary>No case can name the private functions. Their fast paths allocate nothing.</summary>
    private readonly HashSet<FastPath> _fastPaths =
    [
        FastPath.None,
        FastPath.GetName,
        FastPath.Hasher,
        FastPath.FindKey,
    ];

    /// <summary>The opcodes, specialized operations and fast paths that have not been used.</summary>
    public IEnumerable<string> Uncovered =>
        [
            .. from instruction in InstructionSet.Table
            where instruction.Version == InstructionSet.ValueVersion && !_codes.Contains((byte)instruction.Opcode)
            select instruction.Name,
            .. from special in Specials() where !_codes.Contains(special.Code) select special.Name,
            .. from path in Enum.GetValues<FastPath>() where !_fastPaths.Contains(path) select $"FastPath.{path}",
        ];

    /// <summary>The traced functions that have no compiled code.</summary>
    public IEnumerable<string> Interpreted =>
        _bodies.Where(body => body.Compiled is null).Select(body => body.Code.QualifiedName);

    public void Step(PythonMachine machine, List<VmEffect> effects)
    {
        ValueMachine values = machine.Values;
        FastPath path = values is { Continuation.HasPending: false, Stopped: Stop.OutOfFuel, Function.Code.Module: 0 }
            ? Record(values, values.Next)
            : FastPath.None;
        uint nativeCalls = values.NativeCallCount;
        Interpreter.Step(machine, 1, effects);
        // A fast path that declines its arguments leaves the call to the native function.
        if (values.NativeCallCount == nativeCalls)
            _fastPaths.Add(path);
    }

    /// <summary>Compiles the traced functions for the operands that they have met.</summary>
    public void Compile()
    {
        foreach (FunctionBody body in _bodies)
        {
            body.Tiering!.Compile();
            _codes.Add(body.Start->Code);
        }
    }

    /// <returns>The fast path of the function that the instruction calls.</returns>
    private FastPath Record(ValueMachine values, Op* op)
    {
        FunctionBody body = values.Function;
        if (_bodies.Add(body))
            body.StartTiering();
        byte dispatched = op->Code;
        body.Tiering!.Record(values, op);
        if (!isCounted(body))
            return FastPath.None;
        _codes.Add(dispatched);
        _codes.Add((byte)op->Plain);
        _codes.Add(body.Tiering.CodeAt((int)(op - body.Start)));
        if (op->Plain != Opcode.Callv)
            return FastPath.None;
        Value callee = values.Register(op->A);
        if (callee.Ref is ClassObject { IsBuiltIn: true } type)
            callee = values.Members.FindMember(type, "__new__");
        return (callee.Ref as NativeFunction)?.FastPath ?? FastPath.None;
    }

    private static IEnumerable<(byte Code, string Name)> Specials() =>
        typeof(Special)
            .GetFields(BindingFlags.Public | BindingFlags.Static)
            .Select(field => ((byte)field.GetRawConstantValue()!, $"Special.{field.Name}"));
}
