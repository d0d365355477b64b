using Iridium.Palladium.Analysis;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Finds the names in a version's own modules that are certainly undefined. It needs only the image, so it serves
/// rollbacks too.
/// </summary>
internal static class UndefinedNames
{
    /// <param name="previous">The version that it replaces, if there is one.</param>
    /// <remarks>
    /// A package cannot be told from a vendored one, whose dead code its user cannot be asked to correct. So a name in
    /// a package counts only if an edit has introduced it: the previous version has the module, but not the mistake.
    /// </remarks>
    public static IEnumerable<SourceError> Find(VerifiedImage version, VerifiedImage? previous)
    {
        if (version.Values is not { } program)
            return [];
        ILookup<string, SourceError> found = FindAll(program);
        var known = new Lazy<ILookup<string, SourceError>>(() => FindAll(previous!.Values!));
        return found.SelectMany(module => IsInPackage(program, module.Key) ? Introduced(module) : module);

        IEnumerable<SourceError> Introduced(IGrouping<string, SourceError> module) =>
            previous?.Values?.ModulesByName.ContainsKey(module.Key) == true
                ? module.ExceptBy(known.Value[module.Key].Select(error => error.Message), error => error.Message)
                : [];
    }

    private static bool IsInPackage(ProgramCode program, string module) =>
        program.ModulesByName.TryGetValue(module.Split('.')[0], out int outermost)
        && outermost != 0
        && program.Modules[outermost].File.EndsWith("__init__.py", StringComparison.Ordinal);

    /// <summary>Returns the undefined names of each module, by the module's name.</summary>
    private static ILookup<string, SourceError> FindAll(ProgramCode program)
    {
        SourceModule[] modules = [.. SourceModule.ReadAll(program)];
        // A platform's prelude, or an assignment to `builtins`, can give any module any name.
        if (program.ModulesByName.ContainsKey(ShapedModule.Prelude) || modules.Any(AddsBuiltIns))
            modules = [];
        HashSet<string> passedToSetters =
        [
            .. modules
                .Where(module => module.Names.Reads.Any(read => read.Name is "setattr" or "vars"))
                .SelectMany(module => module.Names.WholeNames),
        ];
        var errors =
            from module in modules
            from error in NameCheck.FindCertain(module, name =>
                IsUnbound(program, module.Name, name) && !MayBeAssigned(module, name)
            )
            select (module.Name, Error: error);
        return errors.ToLookup(one => one.Name, one => one.Error);

        // Another module can give this one a variable, as in `settings.DEBUG = True`.
        bool MayBeAssigned(SourceModule module, string name) =>
            modules.Any(other => other != module && other.Names.OptionalMembers.Contains(name))
            || passedToSetters.Contains(module.Name.Split('.')[^1]);
    }

    private static bool AddsBuiltIns(SourceModule module) =>
        module.Names.WholeNames.Overlaps(["builtins", "__builtins__"])
        || module
            .Names.MembersOf("builtins")!
            .Any(member => member == "__dict__" || module.Names.OptionalMembers.Contains(member));

    /// <summary>A name has no slot if the image has no code that reads it.</summary>
    private static bool IsUnbound(ProgramCode program, string module, string name)
    {
        int slot = program.SlotOf(program.ModulesByName[module], name);
        return slot >= 0
            && !VersionFacts.Of(program).Has(slot, SlotUse.Bound | SlotUse.Rebound)
            && !program.ModulesByName.ContainsKey($"{module}.{name}");
    }
}
