using System.Reflection.Emit;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Jit;

// The stack: one check for all that a block pushes and pops, and the addresses of slots.
internal sealed partial class RegionCompiler
{
    /// <summary>
    /// The room required even if fewer slots would do, so that there is one bound to compare with. The interpreter
    /// handles the last slots of a full stack.
    /// </summary>
    private const int SlotsRequested = 16;

    /// <summary>Whether the stack has been checked for the rest of this block.</summary>
    private bool _stackChecked;

    /// <summary>The slots above the depth that the check has proved to exist.</summary>
    private int _room;

    /// <summary>Exits unless every push and pop in the rest of the block is in bounds.</summary>
    private void CheckStack()
    {
        if (_stackChecked)
            return;
        _stackChecked = true;
        (int above, int below) = StackNeeds();
        _room = above > 0 ? Math.Max(above, SlotsRequested) : 0;
        BranchUnlessStack(_room, below, Leave());
    }

    /// <summary>Branches unless that many slots exist above and below the depth.</summary>
    private void BranchUnlessStack(long above, long below, Label otherwise)
    {
        if (below > 0)
            Branch(_depth, OpCodes.Blt, below, otherwise);
        if (above > 0)
            Branch(_depth, OpCodes.Bgt, _stackRoom - (above - SlotsRequested), otherwise);
    }

    /// <returns>
    /// The maximum number of slots above and below the current depth that the rest of the block accesses.
    /// </returns>
    private (int Above, int Below) StackNeeds()
    {
        int depth = 0;
        int above = 0;
        int below = 0;
        foreach (int index in _graph.RestOfBlock(_current))
        {
            depth += SlotsPushedBy(in _graph[index]);
            above = Math.Max(above, depth);
            below = Math.Max(below, -depth);
        }
        return (above, below);
    }

    private static int SlotsPushedBy(in Decoded word) =>
        (Opcode)word.Code switch
        {
            Opcode.Push => 1,
            Opcode.Pop => -1,
            Opcode.Pushf or Opcode.Call or Opcode.Callr => 2,
            Opcode.Popf => -2,
            Opcode.Enter => word.Value,
            Opcode.Drop => -word.Value,
            _ => 0,
        };

    private void WriteStack()
    {
        CheckStack();
        bool isFloat = CurrentOpcode is Opcode.Pushf or Opcode.Popf;
        IlVariable top = isFloat ? IlVariable.At(SlotAddress(_depth), sizeof(double), isAligned: false) : Slot(_depth);
        if (CurrentOpcode is Opcode.Push or Opcode.Pushf)
            Assign(top, isFloat ? FloatA : A);
        if (CurrentOpcode is Opcode.Enter)
        {
            SlotAddress(_depth).Emit(Il);
            Il.Emit(OpCodes.Ldc_I4_0);
            Il.Emit(OpCodes.Ldc_I4, Word.Value * sizeof(int));
            Il.Emit(OpCodes.Unaligned, (byte)sizeof(int));
            Il.Emit(OpCodes.Initblk);
        }
        ChangeDepth(SlotsPushedBy(in Word));
        if (CurrentOpcode is Opcode.Pop or Opcode.Popf)
            StoreResult(top);
    }

    /// <summary>Exits unless the slot of LDS or STS is in use, and returns it.</summary>
    private IlVariable GuardSlot()
    {
        // 32 bits wrap here as they do in the interpreter; a negative slot is a large one when unsigned.
        Assign(_slot, (_frame.ToInt32() + Word.Value).ToUInt64());
        Branch(_slot, OpCodes.Bge_Un, _depth, Leave());
        return Slot(_slot);
    }

    /// <summary>Pushes the two slots of a call, for which there is room. The new frame starts above them.</summary>
    private void PushFrame()
    {
        Assign(Slot(_depth), _graph.AddressOf(_current + 1));
        Assign(Slot(_depth, 1), _frame.ToInt32());
        ChangeDepth(2);
        Assign(_frame, _depth);
    }

    private void ChangeDepth(int slots)
    {
        _room -= slots;
        Assign(_depth, _depth + (long)slots);
    }

    /// <summary>Returns the slot at an index plus a constant.</summary>
    private IlVariable Slot(IlExpression index, int offset = 0) =>
        IlVariable.At(SlotAddress(index).Offset(offset * sizeof(int)), sizeof(int));

    private IlExpression SlotAddress(IlExpression index) => _stack + (index * (long)sizeof(int)).Apply(OpCodes.Conv_I);
}
