using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Iridium.Vm.Values;

/// <summary>
/// A loaded, verified and decoded version 2 image. It is immutable and shared by all machines that run it. A
/// machine that loads code at run time has its own copy, whose tables grow.
/// </summary>
internal sealed unsafe class ProgramCode
{
    /// <summary>
    /// The instructions that follow the prelude. It is pinned, so that frames can hold plain pointers into it.
    /// </summary>
    private readonly Op[] _ops;

    /// <summary>The index in <see cref="Functions"/> for each instruction.</summary>
    private readonly int[] _functionOf;

    private readonly Op* _firstOp;

    /// <summary>
    /// The prelude's functions that have been called, by their addresses. Most programs call few of them, so each gets
    /// its memory only then. The array is replaced and never changed, because all threads read it.
    /// </summary>
    private FunctionBody[] _calledPrelude = [];

    /// <summary>Bounds the time and memory that the JIT compiler spends on one program.</summary>
    private const int MaxCompiled = 20_000;

    private int _instructionsCompiled;

    private ImageStrings? _strings;

    private (List<HeapObject> Objects, Dictionary<HeapObject, int> Numbers)? _objects;

    private Dictionary<string, int>[] _slots;

    public ProgramCode(ILibrary library, ImageContents image)
    {
        GlobalCode[] globals = image.Globals;
        ModuleCode[] modules = image.Modules;
        FunctionBody[] functions = image.Functions;
        Base = this;
        Library = library;
        Constants = image.Constants;
        Globals = globals;
        BuiltIns = Array.ConvertAll(globals, global => BuiltInFor(global.Name, modules[global.Module]));
        Modules = modules;
        _slots = Array.ConvertAll(modules, _ => new Dictionary<string, int>());
        for (int number = 0; number < modules.Length; number++)
            ModulesByName[modules[number].Name] = number;
        for (int slot = 0; slot < globals.Length; slot++)
            _slots[globals[slot].Module][globals[slot].Name] = slot;
        Functions = functions;
        Prelude = image.Prelude;
        Caches = image.Caches;
        Own = image.Own;
        CodeAfterPrelude = image.Code;
        _ops = GC.AllocateArray<Op>(image.Code.Length / EncodedInstruction.Bytes + 1, pinned: true);
        _firstOp = (Op*)Unsafe.AsPointer(ref MemoryMarshal.GetArrayDataReference(_ops));
        _functionOf = new int[_ops.Length];
        _functionOf[^1] = functions.Length - 1;
        foreach (FunctionBody function in functions)
        {
            int start = function.Code.Start - PreludeLength;
            bool isOfPrelude = function.Number < Prelude.Functions.Length;
            function.Place(this, isOfPrelude ? null : _firstOp + start);
            if (!isOfPrelude)
                _functionOf.AsSpan(start, function.Length).Fill(function.Number);
        }
    }

    public ILibrary Library { get; }

    /// <summary>The image without any code that was loaded at run time.</summary>
    public ProgramCode Base { get; }

    /// <summary>The code that was loaded at run time, or null if these are the shared tables.</summary>
    public LoadedCode? Loaded { get; private set; }

    /// <summary>The source and data files of the deployment.</summary>
    public Iridium.Vm.Image.ProgramFiles Files { get; set; } = Iridium.Vm.Image.ProgramFiles.Empty;

    /// <summary>The part of the image that is the version as it was compiled.</summary>
    public OwnCounts Own { get; }

    /// <summary>
    /// An upgrade retains a module that has been imported without its top-level code. Its <c>Main</c> is then another
    /// module's function.
    /// </summary>
    public bool HasTopLevelCode(int module) =>
        module < Own.Modules || Functions[Modules[module].Main].Code.Module == module;

    /// <summary>Returns the module that has a function's source lines.</summary>
    public ModuleCode SourceOf(FunctionCode function) =>
        function.Retained?.Lines ?? function.Unit?.Source ?? Modules[function.Module];

    public Value[] Constants { get; private set; }

    public GlobalCode[] Globals { get; private set; }

    /// <summary>For each global, the built-in with the same name, or an unbound value.</summary>
    public Value[] BuiltIns { get; private set; }

    public ModuleCode[] Modules { get; private set; }

    public bool HasDistinctNames =>
        ModulesByName.Count == Modules.Length && _slots.Sum(slots => slots.Count) == Globals.Length;

    public Dictionary<string, int> ModulesByName { get; private set; } = [];

    public FunctionBody[] Functions { get; private set; }

    public PreludeCode Prelude { get; }

    /// <summary>The read-only section of the image in consecutive parts, some of which are the prelude's.</summary>
    public required byte[][] Data { get; init; }

    /// <summary>The code section of the image is the prelude's code, and then this.</summary>
    public byte[] CodeAfterPrelude { get; }

    /// <summary>The number of instructions of the image.</summary>
    public int Length => PreludeLength + _ops.Length - 1;

    private int PreludeLength => Prelude.Code.Length / EncodedInstruction.Bytes;

    /// <summary>The strings that are not the prelude's.</summary>
    private ImageStrings Strings => Base._strings ??= Base.CollectStrings();

    /// <summary>
    /// What <see cref="NumberOf(string)"/> returns for a string of the image that is not itself a constant, such as a
    /// name.
    /// </summary>
    public const int Unnumbered = -2;

    /// <summary>
    /// Returns the image's <see cref="Unnumbered"/> string with the same content, or the argument if there is none.
    /// </summary>
    public string OwnString(string text) => FindName(text) ?? text;

    /// <summary>Returns a string of the image that has the same content, or null.</summary>
    public string? FindString(string text) =>
        Prelude.Strings.FindConstant(text) ?? Strings.FindConstant(text) ?? FindName(text);

    private string? FindName(string text) =>
        Prelude.Strings.FindName(text) ?? Strings.FindName(text) ?? Loaded?.FindName(text);

    /// <summary>
    /// Returns the index of a string if that very object is a constant; otherwise <see cref="Unnumbered"/> or -1.
    /// </summary>
    public int NumberOf(string text)
    {
        int number = Strings.NumberOf(text);
        if (number < 0 && Prelude.Strings.NumberOf(text) is not -1 and var inPrelude)
            return inPrelude;
        return number == -1 && ReferenceEquals(Loaded?.FindName(text), text) ? Unnumbered : number;
    }

    /// <summary>The constants that are heap objects, such as tuples and bytes, including nested ones.</summary>
    public IReadOnlyList<HeapObject> ConstantObjects => (Base._objects ??= Base.CollectObjects()).Objects;

    /// <summary>Returns the index of a constant object, or -1.</summary>
    public int NumberOf(HeapObject item) =>
        (Base._objects ??= Base.CollectObjects()).Numbers.GetValueOrDefault(item, -1);

    /// <summary>Returns the slot of a module variable, or -1 if the module's code never mentions the name.</summary>
    public int SlotOf(int module, string name) =>
        (uint)module < (uint)_slots.Length ? _slots[module].GetValueOrDefault(name, -1) : -1;

    /// <summary>Like <see cref="SlotOf"/>, for a module of the library, which a program's own can hide.</summary>
    public int SlotInLibrary(string module, string name) =>
        ModulesByName.TryGetValue(module, out int number) && Modules[number].IsLibrary ? SlotOf(number, name) : -1;

    public bool HasLibraryModule(string name) =>
        ModulesByName.TryGetValue(name, out int number) && Modules[number].IsLibrary;

    /// <summary>Returns the names of the keyword arguments of a CALLV.</summary>
    [Bounded("A call has at most 255 arguments.")]
    public string[] KeywordsOf(EncodedInstruction call) =>
        call.D < 0 ? [] : Array.ConvertAll(((TupleObject)Constants[call.D].Ref!).Items.ToArray(), name => name.String!);

    /// <summary>The number of inline caches.</summary>
    public int Caches { get; }

    /// <summary>The position after the last instruction, where a machine is before its first call.</summary>
    public Op* End => _firstOp + _ops.Length - 1;

    /// <summary>Returns a function's code as encoded in the image.</summary>
    public ReadOnlySpan<byte> BytesOf(FunctionCode function)
    {
        if (function.Unit is { } unit)
            return unit.BytesOf(function);
        int length = function.Length * EncodedInstruction.Bytes;
        return function.Start < PreludeLength
            ? Prelude.Code.AsSpan(function.Start * EncodedInstruction.Bytes, length)
            : CodeAfterPrelude.AsSpan((function.Start - PreludeLength) * EncodedInstruction.Bytes, length);
    }

    /// <summary>Returns the index in the image of an instruction that is not a unit's, or of the end.</summary>
    public int IndexOf(Op* op)
    {
        FunctionBody function = FunctionAt(op);
        return op == End ? Length : function.Code.Start + (int)(op - function.Start);
    }

    /// <summary>Returns the instruction with an index of at most <see cref="Length"/>, which it decodes.</summary>
    public Op* InstructionAt(int index)
    {
        if (index == Length)
            return End;
        int number = index < PreludeLength ? Prelude.FunctionAt(index) : _functionOf[index - PreludeLength];
        FunctionBody function = Functions[number];
        function.Prepare();
        return function.Start + (index - function.Code.Start);
    }

    /// <summary>Lets <see cref="FunctionAt"/> find a function of the prelude that has just got its memory.</summary>
    public void AddCalled(FunctionBody function)
    {
        lock (_ops)
        {
            FunctionBody[] called = _calledPrelude;
            int place = CountUpTo(called, function.Start);
            Volatile.Write(ref _calledPrelude, [.. called.AsSpan(0, place), function, .. called.AsSpan(place)]);
        }
    }

    /// <summary>The function that an instruction belongs to.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public FunctionBody FunctionAt(Op* op)
    {
        nuint index = (nuint)((byte*)op - (byte*)_firstOp) / Op.Bytes;
        return index < (nuint)_functionOf.Length ? Functions[_functionOf[index]] : FindFunction(op);
    }

    /// <summary>Returns tables for one machine, to which it can add code.</summary>
    public ProgramCode CopyForLoading()
    {
        var copy = (ProgramCode)MemberwiseClone();
        copy._instructionsCompiled = 0;
        copy.ModulesByName = new(ModulesByName);
        // The functions from `compile` belong to this module, which has no variables and cannot be imported.
        copy.Modules = [.. Modules, new ModuleCode("<code>", "<string>", 0, null)];
        copy._slots = [.. _slots, []];
        copy.Loaded = new LoadedCode(copy);
        return copy;
    }

    /// <summary>Enters a unit at its place. That is beyond the shared tables, so those are replaced first.</summary>
    public void Add(CodeUnit unit, Value[] constants)
    {
        UnitPlace place = unit.Place;
        Constants = WithRoom(Constants, place.Constants.End, default);
        Functions = WithRoom(Functions, place.Functions.End, Functions[0]);
        constants.CopyTo(Constants, place.Constants.Start);
        unit.Functions.CopyTo(Functions, place.Functions.Start);
        if (unit.IsModule)
            AddModule(unit.Source);
        foreach (FunctionBody function in unit.Functions)
            function.Place(this, unit.Ops + function.Code.Start);
    }

    /// <summary>Frees the entries of a unit that nothing refers to.</summary>
    public void Remove(CodeUnit unit)
    {
        Constants.AsSpan(unit.Place.Constants.Start, unit.Place.Constants.Length).Clear();
        Functions.AsSpan(unit.Place.Functions.Start, unit.Place.Functions.Length).Fill(Functions[0]);
    }

    private static T[] WithRoom<T>(T[] table, int length, T filler)
    {
        int before = table.Length;
        if (length <= before)
            return table;
        Array.Resize(ref table, length + length / 2);
        table.AsSpan(before).Fill(filler);
        return table;
    }

    private void AddModule(ModuleCode module)
    {
        int number = Modules.Length;
        var slots = new Dictionary<string, int>();
        foreach ((string name, int slot) in module.Globals)
            slots[name] = slot;
        ModulesByName[module.Name] = number;
        Modules = [.. Modules, module];
        _slots = [.. _slots, slots];
        GlobalCode[] globals = [.. module.Globals.Select(global => new GlobalCode(global.Name, number))];
        Globals = [.. Globals, .. globals];
        BuiltIns = [.. BuiltIns, .. Array.ConvertAll(globals, global => BuiltInFor(global.Name, module))];
    }

    private Value BuiltInFor(string name, ModuleCode module) =>
        Intrinsics.IsHidden(name) && !module.IsLibrary ? default : Library.BuiltIns.GetValueOrDefault(name);

    private FunctionBody FindFunction(Op* op)
    {
        FunctionBody[] called = Volatile.Read(ref Base._calledPrelude);
        int count = CountUpTo(called, op);
        return count > 0 && called[count - 1].Contains(op) ? called[count - 1] : Loaded?.FunctionAt(op) ?? Functions[0];
    }

    /// <summary>Counts the functions that start at an address or before it.</summary>
    private static int CountUpTo(FunctionBody[] sorted, Op* op)
    {
        int low = 0;
        int high = sorted.Length;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (sorted[middle].Start > op)
                high = middle;
            else
                low = middle + 1;
        }
        return low;
    }

    /// <summary>Returns the prelude's function with a name, or null.</summary>
    public FunctionBody? FindPrelude(string name) =>
        Prelude.Names.TryGetValue(name, out int number) ? Functions[number] : null;

    /// <summary>Enforces the limit on the total number of instructions compiled for a program.</summary>
    public bool MayCompile(int instructions) => Interlocked.Add(ref _instructionsCompiled, instructions) <= MaxCompiled;

    private (List<HeapObject> Objects, Dictionary<HeapObject, int> Numbers) CollectObjects()
    {
        var objects = new List<HeapObject>();
        var numbers = new Dictionary<HeapObject, int>(ReferenceEqualityComparer.Instance);
        var waiting = new Stack<Value>(Constants.Reverse());
        while (waiting.TryPop(out Value constant))
        {
            if (constant.Ref is not HeapObject { Mark: HeapObject.Shared } item || !numbers.TryAdd(item, objects.Count))
                continue;
            objects.Add(item);
            if (item is TupleObject tuple)
                foreach (Value one in tuple.Items)
                    waiting.Push(one);
        }
        return (objects, numbers);
    }

    private ImageStrings CollectStrings() =>
        new(
            from number in Enumerable.Range(0, Constants.Length)
            let text = Constants[number].String
            where text is not null && Prelude.Strings.NumberOf(text) < 0
            select (text, number),
            UnnumberedStrings()
        );

    private IEnumerable<string> UnnumberedStrings()
    {
        foreach (FunctionBody function in Functions.Skip(Prelude.Functions.Length))
        {
            foreach (string name in ImageStrings.NamesIn(function.Code))
                yield return name;
        }
        foreach (TupleObject tuple in ConstantObjects.OfType<TupleObject>())
        {
            for (int index = 0; index < tuple.Count; index++)
                if (tuple[index].String is { } item)
                    yield return item;
        }
        foreach (GlobalCode global in Globals)
            yield return global.Name;
        foreach (ModuleCode module in Modules)
        {
            yield return module.Name;
            yield return module.File;
        }
    }
}

/// <summary>A module variable. Its index is its slot.</summary>
internal readonly record struct GlobalCode(string Name, int Module);
