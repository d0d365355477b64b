using Iridium.Palladium.Code;
using Iridium.Vm.Image;
using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// The modules that the new version compiles at run time. An upgrade compares and merges images, so it embeds these
/// modules in the new version's image first.
/// </summary>
internal sealed class LoadedModules
{
    private readonly UpgradeRequest _request;
    private readonly SortedSet<string> _names = new(StringComparer.Ordinal);

    /// <param name="request">A request whose machine has its own loaded modules in its image.</param>
    public LoadedModules(UpgradeRequest request)
    {
        _request = request;
        // Without this, a module that both versions have would count as removed, and its old code would stay.
        if (
            request.Machine.Image.Values is { } old
            && request.Version.Values is { } version
            && ReachableCode.CanLoadCode(version)
        )
            _names.UnionWith(old.Modules.Skip(2).Select(module => module.Name));
    }

    /// <exception cref="UpgradeRejectedException">A migration has loaded a module.</exception>
    public static void RejectIfLoaded(PythonMachine merged)
    {
        if (merged.Values.Program.Loaded?.Modules is [var first, ..])
            throw new UpgradeRejectedException(
                $"A migration imports '{first.Source.Name}' by a computed name, and the program has not used that "
                    + $"module yet. Import it in the top-level code as well."
            );
    }

    /// <returns>Whether the machine has loaded any module.</returns>
    public bool AddThoseOf(PythonMachine machine)
    {
        IReadOnlyList<CodeUnit> loaded = machine.Values.Program.Loaded?.Modules ?? [];
        _names.UnionWith(loaded.Select(unit => unit.Source.Name));
        return loaded.Count > 0;
    }

    /// <summary>Returns the new version's image with the modules that are known so far.</summary>
    public VerifiedImage Embed(UpgradeRunner runner)
    {
        if (_names.Count == 0)
            return _request.Version;
        var machine = new PythonMachine(_request.Version, _request.Machine.Limits);
        foreach (string name in _names)
        {
            runner.BeginStep();
            machine.Values.Meter.BeginStep();
            machine.Values.Loader.LoadModule(name);
            runner.Charge(machine.Values.Meter.TakeDebt());
        }
        return ModuleEmbedder.ImageOf(machine);
    }
}
