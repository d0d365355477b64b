using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Linkage;

/// <summary>
/// Tells the callables that the main module itself defines, by <c>def</c> or an assignment, from those that it imports.
/// </summary>
internal static class OwnDefinitions
{
    private static readonly ConditionalWeakTable<ProgramCode, Binding[]> Bindings = [];

    /// <summary>The kinds of statements that bind a module variable.</summary>
    [Flags]
    private enum Binding : byte
    {
        Defined = 1,
        Imported = 2,
    }

    /// <summary>Returns the main module's own callable of that name, or an unbound value.</summary>
    public static Value Find(ValueMachine machine, string name)
    {
        int slot = machine.Program.SlotOf(machine.Modules.MainNumber, name);
        return slot >= 0 && IsOwn(machine, slot) ? machine.Globals[slot] : default;
    }

    /// <summary>Whether a variable of the main module holds a callable that the module defines.</summary>
    /// <param name="ofOthers">
    /// The values of the other modules' variables, which saves searching them for each of many slots.
    /// </param>
    public static bool IsOwn(ValueMachine machine, int slot, HashSet<object?>? ofOthers = null)
    {
        Value value = machine.Globals[slot];
        ProgramCode program = machine.Program;
        int main = machine.Modules.MainNumber;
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
        bool isCallable = machine.Introspection.IsCallable(value);
        machine.Meter.Debt = debt;
        return isCallable;
    }

    private static bool IsInOtherModule(ValueMachine machine, object item)
    {
        for (int slot = 0; slot < machine.Globals.Length; slot++)
            if (machine.Globals[slot].Ref == item && machine.Program.Globals[slot].Module != machine.Modules.MainNumber)
                return true;
        return false;
    }

    /// <remarks>The compiler stores an imported name with the instruction that follows the import.</remarks>
    private static Binding[] FindBindings(ProgramCode program)
    {
        var bindings = new Binding[program.Globals.Length];
        foreach (FunctionBody function in program.Functions)
        {
            EncodedInstruction[] code = EncodedInstruction.AllOf(function);
            for (int index = 1; index < code.Length; index++)
            {
                bool isImport = code[index - 1].Opcode is Opcode.Import or Opcode.Importfrom;
                if (code[index].Opcode == Opcode.Setglobal)
                    bindings[code[index].D] |= isImport ? Binding.Imported : Binding.Defined;
            }
        }
        return bindings;
    }
}
