namespace Iridium.Vm.Values;

/// <summary>The natives behind imports by name: see <see cref="Imports.ImportModule"/>.</summary>
internal static class ImportMembers
{
    public static MemberTable Functions { get; } =
        new()
        {
            {
                "__import__",
                "name, globals=None, locals=None, fromlist=None, level=0",
                static (ref call) => call.Defer("import_by_name", call[0], call[1], call[2], call[3], call[4])
            },
        };

    public static Value CanImport(ref NativeCall call) =>
        call.Machine.Modules.Has(call.Name(0)) && (call.Truth(1) || !call.Machine.Modules.IsInternal(call.Name(0)));

    public static Value IsPackage(ref NativeCall call) =>
        call.Machine.Modules.KindOf(call.Name(0)).HasFlag(ModuleKind.Package);

    /// <summary>Returns the top-level code of a module, or None if there is nothing to run.</summary>
    public static Value Begin(ref NativeCall call) =>
        call.Machine.Loader.LoadModule(call.Name(0)) is > 1 and var number
        && call.Machine.Program.HasTopLevelCode(number)
        && (call.Truth(1) || call.Machine.Modules.All[number] is null)
            ? call.Machine.Modules.BeginImport(number)
            : Value.None;

    /// <summary>Removes a module whose top-level code has failed, so that the import can be retried.</summary>
    public static Value Cancel(ref NativeCall call)
    {
        if (NumberOf(ref call) is { } number)
            call.Machine.Modules.All[number] = null;
        return Value.None;
    }

    /// <summary>The script and the prelude, numbers 0 and 1, are never imported.</summary>
    private static int? NumberOf(ref NativeCall call) =>
        call.Machine.Program.ModulesByName.TryGetValue(call.Name(0), out int number) && number > 1 ? number : null;
}
