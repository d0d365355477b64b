using Iridium.Palladium.Analysis;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Linkage;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Lets old code keep the stubs of host functions that have changed. A stub passes its own signature, so the host binds
/// that code's arguments by the names that it meant, or raises <c>HostError</c>.
/// </summary>
internal sealed class StubChanges(ProgramCode old, ProgramCode fresh)
{
    /// <summary>Marks the name of a variable that only old code has.</summary>
    public const char Pinned = '@';

    private readonly string[] _changed =
    [
        .. from stub in HostSignatures.Of(old)
        where HostSignatures.Of(fresh).TryGetValue(stub.Key, out string? now) && Differ(stub.Value, now)
        select $"{stub.Key}.",
    ];

    /// <summary>Code of several versions can wait at once, and each needs its own variable.</summary>
    private string Suffix => field ??= $"{Pinned}{HostSignatures.HashOf(old)}";

    /// <summary>Whether both are stubs, and a call of the first could mean something else to the second.</summary>
    public static bool Differ(FunctionBody old, FunctionBody fresh) =>
        (HostSignatures.OfStub(old), HostSignatures.OfStub(fresh)) is ({ } before, { } after) && Differ(before, after);

    /// <summary>Returns a module that keeps the variables which a host module has now.</summary>
    public static ModuleObject Copy(ValueMachine machine, ModuleObject module)
    {
        var heap = Heap.Unlimited();
        var copy = new ModuleObject(module.Name, ModuleObject.Dynamic) { Attributes = new DictObject(heap) };
        foreach ((string name, int slot) in machine.Program.Modules[module.Number].Globals)
        {
            Value value = machine.Globals[slot];
            if (value.Ref is ModuleObject { IsLibrary: false } inner && inner.Name == $"{module.Name}.{name}")
                value = Copy(machine, inner);
            if (value.Ref is HeapObject)
                copy.Attributes.Set(heap, name, value);
        }
        return copy;
    }

    /// <summary>Returns old code's name for a variable that imports a changed stub or its module, or null.</summary>
    public string? Pin(int slot, VersionFacts facts)
    {
        bool isImport = !facts.Has(slot, SlotUse.Rebound | SlotUse.Defined) && slot < old.Own.Globals;
        if (!isImport || old.Modules[old.Globals[slot].Module].IsLibrary || facts.PathOfImport(slot) is not { } path)
            return null;
        return Array.Exists(_changed, name => name.StartsWith($"{path}.", StringComparison.Ordinal))
            ? old.Globals[slot].Name + Suffix
            : null;
    }

    private static bool Differ(string before, string after) =>
        before != after
        && (
            !HostCallReview.NamesIn(after).AsSpan().StartsWith(HostCallReview.NamesIn(before))
            || new ContractComparison(before, FunctionContract.Parse(after))
                is { Changes.Count: > 0 }
                    or { FormerNames.Count: > 0 }
        );
}
