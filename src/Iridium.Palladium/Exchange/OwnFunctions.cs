using Iridium.Palladium.Analysis;
using Iridium.Palladium.Linkage;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Decides what outside callers may call: only the functions that the main module itself defines, by <c>def</c> or an
/// assignment. Otherwise <c>from host import charge</c> would let every caller charge with arguments of its own.
/// </summary>
internal static class OwnFunctions
{
    /// <summary>Returns the callable of that name, or an unbound value.</summary>
    /// <param name="isInternal">
    /// Whether the program calls itself, which old code can do with a function that was kept for it.
    /// </param>
    public static Value Find(ValueMachine machine, string name, bool isInternal = false)
    {
        if (isInternal)
            return OwnDefinitions.Find(machine, name);
        int slot = machine.Program.SlotOf(machine.Modules.MainNumber, name);
        if (slot < 0)
            return default;
        bool isListed = !IsHidden(machine, slot) && machine.Globals[slot].Ref is not ClassObject;
        return isListed && OwnDefinitions.IsOwn(machine, slot) ? machine.Globals[slot] : default;
    }

    /// <summary>
    /// Whether a slot holds a migration, or a name that an upgrade has removed and kept only for old code.
    /// </summary>
    public static bool IsHidden(ValueMachine machine, int slot) =>
        slot >= machine.Program.Own.Globals || VersionFacts.IsMigration(machine.Program.Base, slot);

    /// <summary>Lists the public functions, without classes. Listing costs no fuel.</summary>
    public static IEnumerable<string> List(ValueMachine machine)
    {
        HashSet<object?> ofOthers = machine
            .Globals.Where((_, slot) => machine.Program.Globals[slot].Module != machine.Modules.MainNumber)
            .Select(value => value.Ref)
            .ToHashSet(ReferenceEqualityComparer.Instance);
        return from variable in machine.Program.Modules[machine.Modules.MainNumber].Globals
            where
                !variable.Name.StartsWith('_')
                && machine.Globals[variable.Slot].Ref is not ClassObject
                && !IsHidden(machine, variable.Slot)
                && OwnDefinitions.IsOwn(machine, variable.Slot, ofOthers)
            orderby variable.Slot
            select variable.Name;
    }
}
