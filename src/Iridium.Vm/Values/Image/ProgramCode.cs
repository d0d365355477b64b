using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>An image of version 2, read, verified and decoded: shared by all machines that run it, and never changed.</summary>
internal sealed unsafe class ProgramCode
{
    private const int InstructionBytes = 2 * InstructionSet.WordBytes;

    /// <summary>Pinned, so that frames can hold plain pointers into it.</summary>
    private readonly Op[] _ops;

    private readonly byte[] _code;

    private const int MaxCompiled = 20_000;

    private CompiledBody?[]? _compiled;
    private int _instructionsCompiled;

    private Dictionary<string, int>? _texts;

    private (List<HeapObject> Objects, Dictionary<HeapObject, int> Numbers)? _objects;

    private readonly Dictionary<string, int>[] _slots;

    public ProgramCode(
        ILibrary library, Value[] constants, GlobalCode[] globals, ModuleCode[] modules, FunctionBody[] functions,
        Dictionary<string, FunctionBody> prelude, byte[] code, int caches)
    {
        Library = library;
        Constants = constants;
        Globals = globals;
        BuiltIns = Array.ConvertAll(globals, global => Intrinsics.IsHidden(global.Name) && !modules[global.Module].IsLibrary
            ? default : library.BuiltIns.GetValueOrDefault(global.Name));
        Modules = modules;
        _slots = Array.ConvertAll(modules, _ => new Dictionary<string, int>());
        for (int number = 0; number < modules.Length; number++) ModulesByName[modules[number].Name] = number;
        for (int slot = 0; slot < globals.Length; slot++) _slots[globals[slot].Module][globals[slot].Name] = slot;
        Functions = functions;
        Prelude = prelude;
        Caches = caches;
        _code = code;
        _ops = GC.AllocateArray<Op>(code.Length / InstructionBytes + 1, pinned: true);
        Ops = (Op*)Unsafe.AsPointer(ref MemoryMarshal.GetArrayDataReference(_ops));
        foreach (FunctionBody function in functions) function.Place(this);
    }

    public ILibrary Library { get; }

    public Value[] Constants { get; }

    public GlobalCode[] Globals { get; }

    /// <summary>For each global the built-in of its name, or an unbound value.</summary>
    public Value[] BuiltIns { get; }

    public ModuleCode[] Modules { get; }

    public bool HasDistinctNames => ModulesByName.Count == Modules.Length && _slots.Sum(slots => slots.Count) == Globals.Length;

    public Dictionary<string, int> ModulesByName { get; } = [];

    public FunctionBody[] Functions { get; }

    public Dictionary<string, FunctionBody> Prelude { get; }

    /// <summary>The number of a text that is one of the constants, the object itself; else -1.</summary>
    public int NumberOf(string text) => (_texts ??= CollectStrings()).GetValueOrDefault(text, -1);

    /// <summary>Tuples, bytes and whatever else among the constants is an object, also within others.</summary>
    public IReadOnlyList<HeapObject> ConstantObjects => (_objects ??= CollectObjects()).Objects;

    /// <summary>The number of an object among them, or -1.</summary>
    public int NumberOf(HeapObject item) => (_objects ??= CollectObjects()).Numbers.GetValueOrDefault(item, -1);

    /// <summary>The slot of a module's variable, or -1 if its code does not name one of that name.</summary>
    public int SlotOf(int module, string name) => (uint)module < (uint)_slots.Length ? _slots[module].GetValueOrDefault(name, -1) : -1;

    /// <summary>How many places remember where they found a member.</summary>
    public int Caches { get; }

    public Op* Ops { get; }

    /// <summary>Behind the last instruction: where a machine stands before anything was called.</summary>
    public Op* End => Ops + _ops.Length - 1;

    /// <summary>The code of a function as it stands in the image.</summary>
    public ReadOnlySpan<byte> BytesOf(FunctionCode function) =>
        _code.AsSpan(function.Start * InstructionBytes, function.Length * InstructionBytes);

    /// <summary>The function that an instruction belongs to.</summary>
    public FunctionBody FunctionAt(Op* op)
    {
        int low = 0;
        for (int high = Functions.Length - 1; low < high;)
        {
            int middle = (low + high + 1) / 2;
            if (Functions[middle].Start <= op) low = middle;
            else high = middle - 1;
        }
        return Functions[low];
    }

    /// <summary>The compiled code that an instruction belongs to.</summary>
    public CompiledBody? CompiledAt(Op* op) => _compiled?[op - Ops];

    /// <summary>However many functions a program has, only so much of it is ever compiled.</summary>
    public bool MayCompile(FunctionBody function) =>
        Interlocked.Add(ref _instructionsCompiled, function.Code.Length) <= MaxCompiled;

    public void Install(FunctionBody function, CompiledBody compiled)
    {
        lock (_ops)
        {
            _compiled ??= new CompiledBody?[_ops.Length];
            _compiled.AsSpan((int)(function.Start - Ops), function.Code.Length).Fill(compiled);
        }
    }

    private (List<HeapObject> Objects, Dictionary<HeapObject, int> Numbers) CollectObjects()
    {
        var objects = new List<HeapObject>();
        var numbers = new Dictionary<HeapObject, int>(ReferenceEqualityComparer.Instance);
        var waiting = new Stack<Value>(Constants.Reverse());
        while (waiting.TryPop(out Value constant))
        {
            if (constant.Ref is not HeapObject { Mark: HeapObject.Shared } item || !numbers.TryAdd(item, objects.Count)) continue;
            objects.Add(item);
            if (item is TupleObject tuple)
                foreach (Value one in tuple.Items) waiting.Push(one);
        }
        return (objects, numbers);
    }

    private Dictionary<string, int> CollectStrings()
    {
        var texts = new Dictionary<string, int>(ReferenceEqualityComparer.Instance);
        for (int number = 0; number < Constants.Length; number++)
            if (Constants[number].String is { } text) texts.TryAdd(text, number);
        return texts;
    }
}

/// <summary>A variable of a module, which lies in the slot of its number.</summary>
internal readonly record struct GlobalCode(string Name, int Module);
