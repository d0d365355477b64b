using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// Selects the handler of each instruction. The handlers are the other classes of this folder, and have no state of
/// their own.
/// </summary>
/// <remarks>
/// A handler returns true if the machine continues with the following instruction, and false if it continues at
/// <see cref="ValueMachine.Next"/>.
/// </remarks>
internal static unsafe class Dispatcher
{
    /// <summary>The decoder stores numeric constants in the instruction itself.</summary>
    private static Value ConstantOf(ValueMachine machine, Op* op) =>
        op->B switch
        {
            (byte)Opcode.Const => machine.Constants[op->D],
            Special.Float => new Value(Value.FloatTag, *(long*)&op->D),
            Special.Boolean => new Value(Value.BooleanTag, *(long*)&op->D),
            Special.None => Value.None,
            _ => *(long*)&op->D,
        };

    /// <summary>
    /// Executes the current instruction. This method defines the semantics of every value instruction.
    /// </summary>
    public static bool Execute(ValueMachine machine, Op* op)
    {
        switch (op->Plain)
        {
            case Opcode.Move:
                machine.Register(op->A) = machine.Register(op->B);
                return true;
            case Opcode.Const or Opcode.Int:
                machine.Register(op->A) = ConstantOf(machine, op);
                return true;
            case Opcode.Getglobal:
                return NameAccess.GetGlobal(machine, op);
            case Opcode.Setglobal:
                machine.Globals[op->D] = machine.Register(op->A);
                return true;
            case Opcode.Delglobal:
                if (!machine.Globals[op->D].IsBound)
                    return NameAccess.ThrowUndefined(machine, machine.Program.Globals[op->D].Name);
                machine.Globals[op->D] = default;
                return true;
            case Opcode.Cell or Opcode.Getcell or Opcode.Setcell or Opcode.Delcell:
                return NameAccess.UseCell(machine, op);
            case Opcode.Check:
                return GrowingString.Finish(ref machine.Register(op->A), machine.Meter).IsBound
                    || NameAccess.ThrowUnbound(machine, op);
            case Opcode.Unbind:
                machine.Register(op->A) = default;
                return true;
            case Opcode.Getname or Opcode.Setname or Opcode.Delname:
                return NameAccess.UseNamespace(machine, op);
            case >= Opcode.Addv and <= Opcode.Addiv:
                return Operators.Binary(
                    machine,
                    op,
                    ref machine.Registers(0, Math.Max(op->A, Math.Max(op->B, op->C)) / Op.Bytes + 1)[0]
                );
            case Opcode.Neg or Opcode.Pos or Opcode.Invert:
                return Operators.Unary(machine, op);
            case Opcode.Notv:
                return Conditions.Branch(machine, op, machine.Register(op->B));
            case >= Opcode.Eqv and <= Opcode.Ge:
                return Operators.Compare(machine, op);
            case Opcode.Is or Opcode.Isnot:
                machine.Register(op->A) =
                    PlainData.AreSame(machine.Meter, machine.Register(op->B), machine.Register(op->C))
                    == (op->Plain == Opcode.Is);
                return true;
            case Opcode.In or Opcode.Notin:
                return Subscripts.Contains(machine, op);
            case Opcode.Jump:
                return machine.JumpFrom(op);
            case Opcode.Jumpf or Opcode.Jumpt:
                return Conditions.Branch(machine, op, machine.Register(op->A));
            case Opcode.Iter:
                return Iteration.Iterate(machine, op);
            case Opcode.Next:
                return Iteration.NextItem(machine, op);
            case Opcode.Getattr:
                return NameAccess.GetAttribute(machine, op);
            case Opcode.Setattr:
                return NameAccess.SetAttribute(machine, op);
            case Opcode.Delattr:
                return Results.Complete(
                    machine,
                    ReturnKind.Discard,
                    machine.Attributes.DeleteAttribute(machine.Register(op->A), machine.NameOf(op))
                );
            case Opcode.Getitem:
                return Subscripts.GetItem(machine, op);
            case Opcode.Setitem:
                return Subscripts.SetItem(machine, op);
            case Opcode.Delitem:
                return Subscripts.DeleteItem(machine, op);
            case Opcode.Method or Opcode.Special:
                return NameAccess.FindMethod(machine, op);
            case Opcode.Callv:
                return Calls.CallRegisters(machine, op);
            case Opcode.Callx:
                return Calls.CallSpread(machine, op);
            case Opcode.Return:
                return Calls.Return(machine, machine.Register(op->A));
            case Opcode.Format:
                return Strings.Format(machine, op);
            case Opcode.Join:
                return Strings.JoinParts(machine, op);
            case Opcode.Yield:
                return Generators.Yield(machine, op);
            case Opcode.Delegate:
                return Generators.Delegate(machine, op);
            case Opcode.Function:
                return Displays.MakeFunction(machine, op);
            case Opcode.List:
                return Displays.MakeList(machine, op);
            case Opcode.Tuple:
                return Displays.MakeTuple(machine, op);
            case Opcode.Set:
                return Displays.MakeSet(machine, op);
            case Opcode.Dict:
                return Displays.MakeDict(machine, op);
            case Opcode.Raise:
                return machine.Exceptions.Raise(op);
            case Opcode.Reraise:
                return machine.Exceptions.Reraise(op);
            case Opcode.Handle:
                return machine.Exceptions.Handle(op);
            case Opcode.Handled:
                machine.Exceptions.SetHandled(
                    ref machine.Stack.Current,
                    machine.Register(op->A).Ref as ExceptionObject
                );
                return true;
            case Opcode.Matches:
                return machine.Exceptions.Matches(op);
            default:
                return ExecuteRare(machine, op);
        }
    }

    private static bool ExecuteRare(ValueMachine machine, Op* op)
    {
        switch (op->Plain)
        {
            case Opcode.Slice:
                machine.Meter.Take(ValueMachine.IteratorBytes);
                ReadOnlySpan<Value> parts = machine.Registers(op->B, 3);
                machine.Register(op->A) = new SliceObject(parts[0], parts[1], parts[2]);
                return true;
            case Opcode.Append when machine.Register(op->A).Ref is ListObject list:
                list.Add(machine.Heap, machine.Register(op->B));
                return true;
            case Opcode.Setadd when machine.Register(op->A).Ref is SetObject set:
                return set.TryAdd(machine.Heap, machine.Register(op->B))
                    || machine.CallPrelude(ReturnKind.Discard, "set_add", set, machine.Register(op->B));
            case Opcode.Dictset when machine.Register(op->A).Ref is DictObject dict:
                return dict.TrySet(machine.Heap, machine.Register(op->B), machine.Register(op->C))
                    || machine.CallPrelude(
                        ReturnKind.Discard,
                        "dict_set_item",
                        dict,
                        machine.Register(op->B),
                        machine.Register(op->C)
                    );
            case Opcode.Extend when machine.Register(op->A).Ref is ListObject or SetObject:
            case Opcode.Merge when machine.Register(op->A).Ref is DictObject:
                return Unpacking.Extend(machine, op, machine.Register(op->B));
            case Opcode.Totuple when machine.Register(op->B).Ref is ListObject list:
                machine.Meter.Take(TupleObject.BytesFor(list.Count));
                machine.Register(op->A) = new TupleObject(list.Items);
                return true;
            case Opcode.Unpack
                when op->D > 0
                    && FastPaths.Unpack(
                        machine,
                        ref machine.Registers(op->A, op->D)[0],
                        machine.Register(op->B).Ref,
                        op->D
                    ):
                return true;
            case Opcode.Unpack or Opcode.Unpackx:
                return Unpacking.Unpack(machine, op, machine.Register(op->B));
            case Opcode.Release:
                return machine.Register(op->A).Ref is not GeneratorObject { Identity: GeneratorObject.Anonymous } left
                    || machine.CallPrelude(ReturnKind.Discard, "close_quietly", left);
            case Opcode.Import:
                return Imports.Import(machine, op);
            case Opcode.Importfrom:
                return Imports.ImportFrom(machine, op);
            case Opcode.Prelude:
                return NameAccess.LoadPrelude(machine, op);
            default:
                return machine.Throw(ErrorKind.SystemError, $"{op->Plain} has an invalid operand");
        }
    }
}
