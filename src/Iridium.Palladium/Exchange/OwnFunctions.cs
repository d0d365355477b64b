using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Decides what outside callers may call: only the functions that the main module itself defines, by <c>def</c> or an
/// assignment. Otherwise <c>from host import charge</c> would let every caller charge with arguments of its own.
/// </summary>
internal static class OwnFunctions
{
    private const int InstructionBytes = 2 * InstructionSet.WordBytes;

    private static readonly ConditionalWeakTable<ProgramCode, Binding[]> Bindings = [];

    /// <summary>The kinds of statements that bind a module variable.</summary>
    [Flags]
    private enum Binding : byte
    {
        Defined = 1,
        Imported = 2,
    }

    /// <summary>Returns the callable of that name, or an unbound value.</summary>
    /// <param name="isInternal">
    /// Whether the program calls itself, which old code can do with a function that was kept for it.
    /// </param>
    public static Value Find(ValueMachine machine, string name, bool isInternal = false)
    {
        int slot = machine.Program.SlotOf(machine.MainModuleNumber, name);
        if (slot < 0)
            return default;
        bool isListed = !IsHidden(machine, slot) && machine.Globals[slot].Ref is not ClassObject;
        return (isInternal || isListed) && IsOwn(machine, slot) ? machine.Globals[slot] : default;
    }

    /// <summary>
    /// Whether a slot holds a migration, or a name that an upgrade has removed and kept only for old code.
    /// </summary>
    public static bool IsHidden(ValueMachine machine, int slot) =>
        slot >= machine.Program.Own.Globals || Upgrades.VersionFacts.IsMigration(machine.Program.Base, slot);

    /// <summary>Lists the public functions, without classes. Listing costs no fuel.</summary>
    public static IEnumerable<string> List(ValueMachine machine)
    {
        HashSet<object?> ofOthers = machine
            .Globals.Where((_, slot) => machine.Program.Globals[slot].Module != machine.MainModuleNumber)
            .Select(value => value.Ref)
            .ToHashSet(ReferenceEqualityComparer.Instance);
        return from variable in machine.Program.Modules[machine.MainModuleNumber].Globals
            where
                !variable.Name.StartsWith('_')
                && machine.Globals[variable.Slot].Ref is not ClassObject
                && !IsHidden(machine, variable.Slot)
                && IsOwn(machine, variable.Slot, ofOthers)
            orderby variable.Slot
            select variable.Name;
    }

    /// <param name="ofOthers">
    /// The values of the other modules' variables, which saves searching them for each of many slots.
    /// </param>
    private static bool IsOwn(ValueMachine machine, int slot, HashSet<object?>? ofOthers = null)
    {
        (Value value, ProgramCode program, int main) = (
            machine.Globals[slot],
            machine.Program,
            machine.MainModuleNumber
        );
        switch (value.Ref)
        {
            case FunctionObject function when function.Code.Module == main:
                return true;
            case FunctionObject function when HostImports.IsHostFunction(program, function.Code):
                return false;
            case ClassObject type when type.IsBuiltIn || IsInOtherModule(machine, type):
                return false;
            case not HeapObject:
                return false;
        }
        Binding binding = Bindings.GetValue(program.Base, FindBindings)[slot];
        if (!binding.HasFlag(Binding.Defined))
            return false;
        // Bound both ways, as in `try: from fast import f` with a fallback: the value shows which statement ran last.
        if (
            binding.HasFlag(Binding.Imported)
            && (value.Ref is NativeFunction || (ofOthers?.Contains(value.Ref) ?? IsInOtherModule(machine, value.Ref)))
        )
            return false;
        long debt = machine.Meter.Debt;
        bool isCallable = machine.IsCallable(value);
        machine.Meter.Debt = debt;
        return isCallable;
    }

    private static bool IsInOtherModule(ValueMachine machine, object item)
    {
        for (int slot = 0; slot < machine.Globals.Length; slot++)
            if (machine.Globals[slot].Ref == item && machine.Program.Globals[slot].Module != machine.MainModuleNumber)
                return true;
        return false;
    }

    /// <remarks>The compiler stores an imported name with the instruction that follows the import.</remarks>
    private static Binding[] FindBindings(ProgramCode program)
    {
        var bindings = new Binding[program.Globals.Length];
        foreach (FunctionBody function in program.Functions)
        {
            ReadOnlySpan<byte> code = program.BytesOf(function.Code);
            for (int at = InstructionBytes; at < code.Length; at += InstructionBytes)
            {
                if ((Opcode)code[at] != Opcode.Setglobal)
                    continue;
                bool isImport = (Opcode)code[at - InstructionBytes] is Opcode.Import or Opcode.Importfrom;
                bindings[BinaryPrimitives.ReadInt32BigEndian(code[(at + InstructionSet.WordBytes)..])] |= isImport
                    ? Binding.Imported
                    : Binding.Defined;
            }
        }
        return bindings;
    }
}
