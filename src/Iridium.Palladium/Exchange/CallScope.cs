using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Gives each call its own <c>contextvars</c> context, by resetting the variables of <c>_current.py</c>. The host does
/// that, and not a <c>finally</c> block, because a call can be aborted. It costs no fuel.
/// </summary>
internal sealed class CallScope(PythonMachine machine)
{
    private const string Module = "_current";

    private readonly bool _isInImage = machine.Values.Program.ModulesByName.ContainsKey("contextvars");

    /// <summary>Makes the context of the top-level code the current one.</summary>
    /// <param name="isInCall">Whether a change must go to a copy of it.</param>
    public void Reset(bool isInCall)
    {
        ValueMachine values = machine.Values;
        ProgramCode program = values.Program;
        // If the image lacks the module, the program can still load it at run time.
        if (!_isInImage && program.Loaded is null)
            return;
        if (!program.HasLibraryModule(Module))
            return;
        int topLevel = program.SlotInLibrary(Module, "top_level");
        int variables = program.SlotInLibrary(Module, "variables");
        int flag = program.SlotInLibrary(Module, "is_in_call");
        bool hasSlots = topLevel >= 0 && variables >= 0 && flag >= 0;
        if (!hasSlots || !values.Globals[topLevel].IsBound)
            return;
        values.Globals[variables] = values.Globals[topLevel];
        values.Globals[flag] = isInCall;
    }
}
