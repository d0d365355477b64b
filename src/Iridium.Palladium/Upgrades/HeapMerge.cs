using Iridium.Palladium.Library.Modules.Files;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// The two heaps of an upgrade, and the decisions about which object of one replaces which of the other. The fresh heap
/// is changed to refer to the program's objects. The program's heap is only read.
/// </summary>
internal sealed class HeapMerge
{
    /// <summary>Far more than a report shows.</summary>
    private const int MaxPreviews = 2000;

    /// <summary>The program's object for each fresh object that it replaces.</summary>
    private readonly Dictionary<HeapObject, HeapObject> _kept = [];
    private readonly HashSet<HeapObject> _freshObjects;
    private readonly DefinitionMap _initialDefinitions;
    private int _previews;

    public HeapMerge(ValueMachine live, ValueMachine fresh, Baseline baseline, UpgradeLink link, Structure structure)
    {
        Live = live;
        Fresh = fresh;
        Baseline = baseline;
        Link = link;
        Structure = structure;
        _freshObjects = [.. Baseline.ObjectsOf(fresh)];
        Definitions = MapFrom(live);
        _initialDefinitions = MapFrom(baseline.Values);

        DefinitionMap MapFrom(ValueMachine old) =>
            new(old, link.Old, slot => fresh.Globals[link.Working.Globals[slot]], _freshObjects, structure.Runner);
    }

    public ValueMachine Live { get; }

    public ValueMachine Fresh { get; }

    public Baseline Baseline { get; }

    public UpgradeLink Link { get; }

    public Structure Structure { get; }

    /// <summary>From the program's definitions to the new ones.</summary>
    public DefinitionMap Definitions { get; }

    public IReadOnlySet<HeapObject> FreshObjects => _freshObjects;

    /// <summary>The program's objects that are replaced by something other than a definition.</summary>
    public Dictionary<HeapObject, HeapObject> Rebuilt { get; } = [];

    /// <summary>Gives the fresh machine the program's frames, identities and native library state.</summary>
    /// <param name="initialName">
    /// The main module's name during initialization. A script's classes get <c>__main__</c> back.
    /// </param>
    public void MergeMachineState(string initialName)
    {
        var heap = Heap.Unlimited();
        ExecutionTransfer.Take(Fresh, Live, Link.Working);
        Fresh.Heap.TakeStateFrom(Live.Heap);
        foreach ((string name, Value kept) in UpgradeRecord.LibraryStateOf(Live))
        {
            if (kept.Ref is FileSystem files && FileSystem.Of(Fresh) is { } freshFiles)
            {
                new FileMerger(this).Merge(files, freshFiles);
                continue;
            }
            Keep((Fresh.Singletons ??= new DictObject(heap)).Get(name), kept);
            Fresh.Singletons.Set(heap, name, kept);
        }
        if (Live.Heap.ArithmeticContext is { } context)
        {
            Keep(Fresh.Heap.ArithmeticContext ?? default(Value), context);
            Fresh.Heap.ArithmeticContext = context;
        }
        if (Live.PeekVariable("__name__").String is not { } main || main == initialName)
            return;
        Fresh.SetVariable("__name__", main);
        foreach (ClassObject type in _freshObjects.OfType<ClassObject>().Where(type => type.Module == initialName))
            type.Attributes!.Set(heap, "__module__", type.Module = main);
    }

    /// <summary>
    /// Formats a value that is not the program's own. Formatting can assign an <c>id()</c>, which must not change the
    /// program.
    /// </summary>
    public string Preview(Value value)
    {
        _previews++;
        string? text = _previews <= MaxPreviews ? ValuePreview.Of(Baseline.Values, value) : null;
        return text is null || text.Contains(" at 0x", StringComparison.Ordinal) ? $"<{Classes.Of(value).Name}>" : text;
    }

    /// <summary>Makes references to a fresh object refer to the program's.</summary>
    public void Keep(Value fresh, Value kept)
    {
        if (fresh.Ref is not HeapObject item || kept.Ref is not HeapObject other)
            return;
        if (item.GetType() != other.GetType() || !_freshObjects.Contains(item))
            return;
        bool isDefinition =
            item is ClassObject or ModuleObject or FunctionObject { Cells.Length: 0 }
            || Definitions.IsTarget(item)
            || Structure.IsEnumMember(item);
        if (!isDefinition)
            _kept.TryAdd(item, other);
    }

    /// <summary>
    /// If a new value is structurally equal to the program's, keeps the program's objects, so that <c>is</c> still
    /// holds.
    /// </summary>
    public bool KeepIfEqual(Value live, Value fresh)
    {
        var pairs = new Dictionary<HeapObject, HeapObject>();
        bool? Decide(HeapObject left, HeapObject right) =>
            Definitions.Decide(left, right) ?? (_kept.TryGetValue(right, out HeapObject? kept) ? kept == left : null);
        if (!Structure.AreEqual(live, fresh, Decide, pairs))
            return false;
        foreach ((HeapObject item, HeapObject old) in pairs)
            _kept.TryAdd(item, old);
        return true;
    }

    /// <summary>
    /// Whether the two versions give a variable the same initial value, apart from what it shares with other variables.
    /// </summary>
    public bool HasSameInitialValue(Value initial, Value fresh, Func<HeapObject, bool> isOfOtherVariable) =>
        Structure.AreEqual(initial, fresh, (left, right) =>
            _initialDefinitions.Decide(left, right) ?? (right != fresh.Ref && isOfOtherVariable(right) ? true : null)
        );

    /// <summary>
    /// Whether two definitions agree in what their code does not show: defaults, decorators and base classes.
    /// </summary>
    public bool HasSameSurroundings(Value initial, Value fresh, Func<HeapObject, bool> isOfOtherVariable) =>
        (initial.Ref, fresh.Ref) is (ClassObject before, ClassObject after)
            ? before.Bases.Select(type => type.Name).SequenceEqual(after.Bases.Select(type => type.Name))
                && HasSameInitialValue(
                    before.FindUserMember("__dataclass_params__"),
                    after.FindUserMember("__dataclass_params__"),
                    isOfOtherVariable
                )
            : Structure.AreEqual(initial, fresh, (left, right) =>
                left == initial.Ref
                    ? null
                    : _initialDefinitions.Decide(left, right) ?? (isOfOtherVariable(right) ? true : null)
            );

    /// <summary>Returns the object that takes another's place in the merged heap, or null.</summary>
    public HeapObject? FindReplacement(HeapObject item)
    {
        if (_freshObjects.Contains(item))
        {
            if (!_kept.TryGetValue(item, out HeapObject? kept))
                return null;
            item = kept;
        }
        if (item.Mark == HeapObject.Shared)
            return item;
        HeapObject replacement = Rebuilt.GetValueOrDefault(item) ?? Definitions.Find(item) ?? item;
        return replacement != item && _kept.TryGetValue(replacement, out HeapObject? again) ? again : replacement;
    }

    /// <summary>
    /// Each new definition takes over the identity of the old one. Other fresh objects get theirs from the program's
    /// counter when needed.
    /// </summary>
    public void HandOverIdentities()
    {
        foreach (HeapObject item in _freshObjects)
            item.Identity = Math.Min(item.Identity, 0);
        foreach ((HeapObject old, HeapObject fresh) in Definitions.Pairs.Concat(Rebuilt))
            if (fresh.Identity == 0 && fresh.Mark != HeapObject.Shared)
                fresh.Identity = old.Identity;
    }
}
