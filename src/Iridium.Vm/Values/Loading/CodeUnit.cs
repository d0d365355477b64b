using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// Code that was compiled while the program ran: a module, or the result of one <c>compile</c>. It is a small image of
/// its own, whose numbers have been shifted to free places in one machine's tables.
/// </summary>
/// <remarks>
/// Unlike the program's image, a unit is state. A snapshot contains it, so restoring needs no compiler, and its
/// constants are ordinary values that count as memory. Its places in the tables are not state: they can differ after a
/// restore, so no result or price may depend on them.
/// </remarks>
internal sealed unsafe class CodeUnit
{
    private readonly byte[] _code;

    /// <summary>Pinned, so that frames can hold plain pointers into it.</summary>
    private readonly Op[] _ops;

    /// <summary>The index in <see cref="Functions"/> for each instruction.</summary>
    private readonly int[] _functionOf;

    /// <summary>The constants that are objects which a program can get hold of.</summary>
    private readonly int[] _objects;

    public CodeUnit(byte[] image, ImageContents contents, UnitPlace place, ProgramCode program)
    {
        Image = image;
        Place = place;
        Program = program;
        ModuleCode module = contents.Modules[0];
        Source = module with
        {
            Main = place.Functions.Start + module.Main,
            Globals = [.. module.Globals.Select(global => (global.Name, place.Globals.Start + global.Slot))],
        };
        _code = contents.Code;
        HashSet<int> keywordNames = ShiftOperands();
        _objects =
        [
            .. Enumerable
                .Range(0, contents.Constants.Length)
                .Where(index => contents.Constants[index].Ref is HeapObject && !keywordNames.Contains(index)),
        ];
        _ops = GC.AllocateArray<Op>(_code.Length / EncodedInstruction.Bytes, pinned: true);
        Ops = (Op*)Unsafe.AsPointer(ref MemoryMarshal.GetArrayDataReference(_ops));
        _functionOf = new int[_ops.Length];
        Functions = Array.ConvertAll(contents.Functions, Shift);
    }

    /// <summary>The unit as it was compiled.</summary>
    public byte[] Image { get; }

    /// <summary>The SHA-256 hash of <see cref="Image"/>.</summary>
    public byte[] Hash => field ??= Hashes.Instance.Sha256(Image);

    public UnitPlace Place { get; }

    /// <summary>The tables that hold the unit.</summary>
    public ProgramCode Program { get; }

    /// <summary>The unit's file name and lines.</summary>
    public ModuleCode Source { get; }

    /// <summary>
    /// Whether the unit is a module, which has slots for its variables and stays loaded. Other units look their
    /// variables up by name, and are released when nothing refers to them.
    /// </summary>
    public required bool IsModule { get; init; }

    /// <summary>The names and string constants that the unit keeps alive.</summary>
    public required Value[] Strings { get; init; }

    public FunctionBody[] Functions { get; }

    /// <summary>The top-level code.</summary>
    public FunctionBody Main => Functions[Source.Main - Place.Functions.Start];

    public Op* Ops { get; }

    /// <summary>The mark of the latest count that reached the unit; see <see cref="HeapObject.Mark"/>.</summary>
    public int Mark { get; set; }

    /// <summary>
    /// The memory that a unit takes when it is loaded and decoded, without its strings and constants.
    /// </summary>
    public static long BytesFor(byte[] image) => 1000 + 5L * image.Length;

    public bool Contains(Op* op) => (nuint)op - (nuint)Ops < (nuint)_ops.Length * Op.Bytes;

    public FunctionBody FunctionAt(Op* op) => Functions[_functionOf[op - Ops]];

    public ReadOnlySpan<byte> BytesOf(FunctionCode function) =>
        _code.AsSpan(function.Start * EncodedInstruction.Bytes, function.Length * EncodedInstruction.Bytes);

    /// <summary>
    /// Visits the constants that are objects. A snapshot's objects replace those of the unit's image.
    /// </summary>
    public void VisitObjects(ObjectVisitor fields)
    {
        foreach (int index in _objects)
        {
            ref Value constant = ref Program.Constants[Place.Constants.Start + index];
            Type type = constant.Ref!.GetType();
            fields.Visit(ref constant);
            if (constant.Ref?.GetType() != type)
                throw new InvalidCastException("A constant has another type than in its code.");
        }
    }

    /// <returns>The constants that only name the keyword arguments of a call.</returns>
    private HashSet<int> ShiftOperands()
    {
        var keywordNames = new HashSet<int>();
        for (int at = 0; at < _code.Length; at += EncodedInstruction.Bytes)
        {
            var instruction = EncodedInstruction.Of(_code.AsSpan(at));
            int shift = instruction.KindOfD switch
            {
                OperandKind.Constant => Place.Constants.Start,
                OperandKind.Global => Place.Globals.Start,
                OperandKind.Function => Place.Functions.Start,
                _ => 0,
            };
            if (instruction.Opcode == Opcode.Callv)
                keywordNames.Add(instruction.D);
            BinaryPrimitives.WriteInt32BigEndian(_code.AsSpan(at + InstructionSet.WordBytes), instruction.D + shift);
        }
        return keywordNames;
    }

    private FunctionBody Shift(FunctionBody function)
    {
        FunctionCode code = function.Code;
        _functionOf.AsSpan(code.Start, code.Length).Fill(function.Number);
        FunctionCode shifted = code with
        {
            Unit = this,
            Module = Place.Module,
            Documentation = code.Documentation < 0 ? -1 : Place.Constants.Start + code.Documentation,
            Defaults = -1,
        };
        return new FunctionBody(Place.Functions.Start + function.Number, shifted)
        {
            FirstCache = Place.Caches.Start + function.FirstCache,
        };
    }
}

/// <summary>The entries of a machine's tables that a <see cref="CodeUnit"/> occupies.</summary>
internal readonly record struct UnitPlace(
    int Module,
    Extent Globals,
    Extent Constants,
    Extent Functions,
    Extent Caches
);

/// <summary>Consecutive entries of a table.</summary>
internal readonly record struct Extent(int Start, int Length)
{
    public int End => Start + Length;
}
