using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Vm.Linking;

/// <summary>
/// Makes the modules that a machine has loaded at run time part of an image, as if they had been compiled with it. An
/// upgrade can then compare and merge them like any other module.
/// </summary>
internal sealed class ModuleEmbedder
{
    /// <summary>Bounds the cache, because each sequence of loaded modules yields another image.</summary>
    private const int MaxCached = 32;

    /// <summary>Programs that have loaded the same modules share an image, and so the work of their upgrade.</summary>
    private static readonly ConditionalWeakTable<ProgramCode, ConcurrentDictionary<string, VerifiedImage>> Known = [];

    private readonly ProgramCode _from;
    private readonly CodeUnit[] _units;

    // The numbers in the machine's tables, in the order of the new image.
    private readonly int[] _modules;
    private readonly int[] _globals;
    private readonly int[] _functions;

    private ModuleEmbedder(ProgramCode from)
    {
        _from = from;
        _units = [.. from.Loaded!.Modules.OrderBy(unit => unit.Source.Name, StringComparer.Ordinal)];
        ProgramCode image = from.Base;
        _modules = Order(image.Own.Modules, image.Modules.Length, place => new Extent(place.Module, 1));
        _globals = Order(image.Own.Globals, image.Globals.Length, place => place.Globals);
        _functions = Order(image.Own.Functions, image.Functions.Length, place => place.Functions);
    }

    /// <summary>Returns the machine's image with the modules that it has loaded.</summary>
    /// <exception cref="ImageException">The image would be too large.</exception>
    public static VerifiedImage ImageOf(PythonMachine machine) =>
        HasModules(machine) ? new ModuleEmbedder(machine.Values.Program).Relocate().Image : machine.Image;

    /// <summary>Returns a machine of <see cref="ImageOf"/> with the same state. The original does not change.</summary>
    /// <exception cref="ImageException">The image would be too large.</exception>
    public static PythonMachine Move(PythonMachine machine)
    {
        if (!HasModules(machine))
            return machine;
        ValueMachine source = machine.Values;
        Relocation relocation = new ModuleEmbedder(source.Program).Relocate();
        var roots = new ValueMachine(relocation.To, machine.Limits) { Singletons = source.Singletons };
        ExecutionTransfer.Take(roots, source, relocation);
        for (int slot = 0; slot < source.Globals.Length; slot++)
            roots.Globals[relocation.Globals[slot]] = source.Globals[slot];
        PythonMachine moved = new HeapTransfer(source, roots, relocation).RunInPlaceOf(machine);
        moved.Values.Meter.TakeCountFrom(source.Meter);
        moved.Backstop = machine.Backstop;
        return moved;
    }

    private static bool HasModules(PythonMachine machine) => machine.Values.Program.Loaded?.Modules.Count > 0;

    private static int[] Invert(int[] order, int length)
    {
        int[] numbers = new int[length];
        Array.Fill(numbers, -1);
        foreach ((int number, int old) in order.Index())
            numbers[old] = number;
        return numbers;
    }

    /// <summary>What an earlier upgrade has retained must stay behind the version's own code.</summary>
    private int[] Order(int own, int all, Func<UnitPlace, Extent> extentOf) =>
        [
            .. Enumerable.Range(0, own),
            .. _units
                .Select(unit => extentOf(unit.Place))
                .SelectMany(part => Enumerable.Range(part.Start, part.Length)),
            .. Enumerable.Range(own, all - own),
        ];

    private Relocation Relocate()
    {
        int[] functions = Invert(_functions, _from.Functions.Length);
        int[] globals = Invert(_globals, _from.Globals.Length);
        int[] modules = Invert(_modules, _from.Modules.Length);
        ConcurrentDictionary<string, VerifiedImage> images = Known.GetOrCreateValue(_from.Base);
        if (images.Count > MaxCached)
            images.Clear();
        string key = string.Concat(_units.Select(unit => Convert.ToHexString(unit.Hash)));
        VerifiedImage image = images.GetOrAdd(key, _ => Build(functions, globals, modules));
        return new Relocation(_from, image, functions, globals, modules);
    }

    private VerifiedImage Build(int[] functions, int[] globals, int[] modules)
    {
        ProgramCode old = _from.Base;
        var image = new ImageBuilder
        {
            Own = new OwnCounts(
                old.Own.Functions + _functions.Length - old.Functions.Length,
                old.Own.Globals + _globals.Length - old.Globals.Length,
                old.Own.Modules + _modules.Length - old.Modules.Length
            ),
        };
        foreach (ModuleCode module in _modules.Select(number => _from.Modules[number]))
            image.AddModule(module with { Main = functions[module.Main] });
        foreach (GlobalCode global in _globals.Select(slot => _from.Globals[slot]))
            image.Global(modules[global.Module], global.Name);
        foreach (FunctionBody function in _functions.Select(number => _from.Functions[number]))
        {
            FunctionCode code = function.Code with { Module = modules[function.Code.Module] };
            image
                .NewFunction()
                .CopyFrom(function, code, ConstantOf, slot => globals[slot], number => functions[number]);
        }
        foreach ((string name, int function) in old.Prelude.Names)
            image.AddPrelude(name, functions[function]);
        return Verifier.Load(image.ToBytes(), old.Files, Limits.Default, old.Library);

        int ConstantOf(int number) => image.Constant(_from.Constants[number]);
    }
}
