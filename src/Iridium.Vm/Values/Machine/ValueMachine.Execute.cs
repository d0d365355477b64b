using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

public sealed unsafe partial class ValueMachine
{
    internal string NameOf(Op* op) => (string)Constants[op->D].Ref!;

    /// <summary>Jumps from <see cref="Next"/> to another instruction, charging only for the current one.</summary>
    internal void GoTo(Op* target)
    {
        Budget += (byte*)target - (byte*)Next - Op.Bytes;
        Next = target;
    }

    /// <summary>The decoder stores numeric constants in the instruction itself.</summary>
    private Value ConstantOf(Op* op) =>
        op->B switch
        {
            (byte)Opcode.Const => Constants[op->D],
            Special.Float => new Value(Value.FloatTag, *(long*)&op->D),
            Special.Boolean => new Value(Value.BooleanTag, *(long*)&op->D),
            Special.None => Value.None,
            _ => *(long*)&op->D,
        };

    /// <summary>
    /// Executes the instruction at <see cref="Next"/>. This method defines the semantics of every value instruction.
    /// </summary>
    /// <returns>True to continue with the following instruction, or false to continue at <see cref="Next"/>.</returns>
    internal bool Execute(Op* op)
    {
        switch (op->Plain)
        {
            case Opcode.Move:
                Register(op->A) = Register(op->B);
                return true;
            case Opcode.Const or Opcode.Int:
                Register(op->A) = ConstantOf(op);
                return true;
            case Opcode.Getglobal:
                return GetGlobal(op);
            case Opcode.Setglobal:
                Globals[op->D] = Register(op->A);
                return true;
            case Opcode.Delglobal:
                if (!Globals[op->D].IsBound)
                    return ThrowUndefined(Program.Globals[op->D].Name);
                Globals[op->D] = default;
                return true;
            case Opcode.Cell or Opcode.Getcell or Opcode.Setcell or Opcode.Delcell:
                return UseCell(op);
            case Opcode.Check:
                return GrowingString.Finish(ref Register(op->A), Meter).IsBound || ThrowUnbound(op);
            case Opcode.Unbind:
                Register(op->A) = default;
                return true;
            case Opcode.Getname or Opcode.Setname or Opcode.Delname:
                return UseNamespace(op);
            case >= Opcode.Addv and <= Opcode.Addiv:
                return Binary(op, ref Registers(0, Math.Max(op->A, Math.Max(op->B, op->C)) / Op.Bytes + 1)[0]);
            case Opcode.Neg or Opcode.Pos or Opcode.Invert:
                return Unary(op);
            case Opcode.Notv:
                return Branch(op, Register(op->B));
            case >= Opcode.Eqv and <= Opcode.Ge:
                return Compare(op);
            case Opcode.Is or Opcode.Isnot:
                Register(op->A) =
                    PlainData.AreSame(Meter, Register(op->B), Register(op->C)) == (op->Plain == Opcode.Is);
                return true;
            case Opcode.In or Opcode.Notin:
                return Contains(op);
            case Opcode.Jump:
                return JumpFrom(op);
            case Opcode.Jumpf or Opcode.Jumpt:
                return Branch(op, Register(op->A));
            case Opcode.Iter:
                return Iterate(op);
            case Opcode.Next:
                return NextItem(op);
            case Opcode.Getattr:
                return GetAttribute(op);
            case Opcode.Setattr:
                return SetAttribute(op);
            case Opcode.Delattr:
                return Complete(ReturnKind.Discard, Attributes.DeleteAttribute(Register(op->A), NameOf(op)));
            case Opcode.Getitem:
                return GetItem(op);
            case Opcode.Setitem:
                return SetItem(op);
            case Opcode.Delitem:
                return DeleteItem(op);
            case Opcode.Method or Opcode.Special:
                return FindMethod(op);
            case Opcode.Callv:
                return CallRegisters(op);
            case Opcode.Callx:
                return CallSpread(op);
            case Opcode.Return:
                return Return(Register(op->A));
            case Opcode.Format:
                return Format(op);
            case Opcode.Join:
                return JoinParts(op);
            case Opcode.Yield:
                return Yield(op);
            case Opcode.Delegate:
                return Delegate(op);
            case Opcode.Function:
                return MakeFunction(op);
            case Opcode.List:
                return MakeList(op);
            case Opcode.Tuple:
                return MakeTuple(op);
            case Opcode.Set:
                return MakeSet(op);
            case Opcode.Dict:
                return MakeDict(op);
            default:
                return ExecuteRare(op);
        }
    }

    private bool ExecuteRare(Op* op)
    {
        switch (op->Plain)
        {
            case Opcode.Slice:
                Meter.Take(IteratorBytes);
                ReadOnlySpan<Value> parts = Registers(op->B, 3);
                Register(op->A) = new SliceObject(parts[0], parts[1], parts[2]);
                return true;
            case Opcode.Append when Register(op->A).Ref is ListObject list:
                list.Add(Meter, Register(op->B));
                return true;
            case Opcode.Setadd when Register(op->A).Ref is SetObject set:
                return set.TryAdd(Meter, Register(op->B))
                    || Invoke(ReturnKind.Discard, Prelude.Get("set_add"), [set, Register(op->B)]);
            case Opcode.Dictset when Register(op->A).Ref is DictObject dict:
                return dict.TrySet(Meter, Register(op->B), Register(op->C))
                    || Invoke(
                        ReturnKind.Discard,
                        Prelude.Get("dict_set_item"),
                        [dict, Register(op->B), Register(op->C)]
                    );
            case Opcode.Extend when Register(op->A).Ref is ListObject or SetObject:
            case Opcode.Merge when Register(op->A).Ref is DictObject:
                return Extend(op, Register(op->B));
            case Opcode.Totuple when Register(op->B).Ref is ListObject list:
                Meter.Take(TupleObject.BytesFor(list.Count));
                Register(op->A) = new TupleObject(list.Items);
                return true;
            case Opcode.Unpack
                when op->D > 0 && FastPaths.Unpack(this, ref Registers(op->A, op->D)[0], Register(op->B).Ref, op->D):
                return true;
            case Opcode.Unpack or Opcode.Unpackx:
                return Unpack(op, Register(op->B));
            case Opcode.Release:
                return Register(op->A).Ref is not GeneratorObject { Identity: GeneratorObject.Anonymous } left
                    || Invoke(ReturnKind.Discard, Prelude.Get("close_quietly"), [left]);
            case Opcode.Raise:
                return Exceptions.Raise(op);
            case Opcode.Reraise:
                return Exceptions.Reraise(op);
            case Opcode.Handle:
                return Exceptions.Handle(op);
            case Opcode.Handled:
                Exceptions.SetHandled(ref Frames[Depth], Register(op->A).Ref as ExceptionObject);
                return true;
            case Opcode.Matches:
                return Exceptions.Matches(op);
            case Opcode.Import:
                return Import(op);
            case Opcode.Importfrom:
                return ImportFrom(op);
            case Opcode.Prelude:
                return LoadPrelude(op);
            default:
                return Throw(ErrorKind.SystemError, $"{op->Plain} has an invalid operand");
        }
    }
}
