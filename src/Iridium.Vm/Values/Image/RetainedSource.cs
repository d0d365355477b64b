namespace Iridium.Vm.Values;

/// <summary>The source of a function that an upgrade retained from an earlier version.</summary>
/// <param name="Version">That version's number.</param>
/// <param name="Lines">The function's module, with only the function's own lines as its source.</param>
internal sealed record RetainedSource(int Version, ModuleCode Lines)
{
    public static RetainedSource Of(FunctionCode function, ModuleCode module, int version)
    {
        CodePosition[] positions = [.. function.Positions.Where(position => position.Line > 0)];
        if (module.Source is null || positions.Length == 0)
            return new RetainedSource(
                version,
                new ModuleCode(module.Name, module.File, 0, null) { IsLibrary = module.IsLibrary }
            );
        int first = positions.Min(position => position.Line);
        int count = Math.Clamp(positions.Max(position => position.EndLine) - first + 1, 0, module.Source.Length);
        string text = string.Join('\n', Enumerable.Range(first, count).Select(module.LineOf));
        return new RetainedSource(version, new ModuleCode(module.Name, module.File, 0, text) { FirstLine = first });
    }
}

/// <summary>
/// How many functions, globals and modules belong to the version itself. Those with higher numbers were retained by an
/// upgrade.
/// </summary>
internal readonly record struct OwnCounts(int Functions, int Globals, int Modules);
