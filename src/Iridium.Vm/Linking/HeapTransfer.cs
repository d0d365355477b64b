using Iridium.Vm.Image;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Vm.Linking;

/// <summary>
/// Copies a heap into a machine of another image, replacing objects as it copies. The copy goes through a snapshot, so
/// no inline cache or compiled code survives it, and the source is left as it was.
/// </summary>
/// <param name="source">The machine whose objects belong to the relocation's source image.</param>
/// <param name="roots">
/// A machine of the target image that is never run. The caller fills its variables with its own objects and with the
/// source's.
/// </param>
/// <param name="relocation">It must have every function that the copied objects refer to.</param>
internal sealed class HeapTransfer(ValueMachine source, ValueMachine roots, Relocation relocation) : ISnapshotMapping
{
    private readonly Dictionary<HeapObject, HeapObject> _replacements = new(ReferenceEqualityComparer.Instance);
    private int _firstMark;

    /// <summary>
    /// Returns the replacement of an object, or null to copy the object itself. It is asked once for each object.
    /// </summary>
    public Func<HeapObject, HeapObject?>? FindReplacement { get; set; }

    /// <summary>The exceptions whose tracebacks already refer to the target image.</summary>
    public HashSet<HeapObject> RelocatedExceptions { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>Every object of the new machine, after <see cref="Run"/>.</summary>
    public IReadOnlyList<HeapObject> Copies { get; private set; } = [];

    /// <exception cref="ImageException">The replacements produced a heap that cannot be restored.</exception>
    public PythonMachine Run(Limits limits, Guid id, long fuelUsed = 0)
    {
        roots.Modules.TakeFrom(source, relocation.Modules, _replacements);
        roots.Marks.ContinueAfter(source);
        _firstMark = roots.Marks.BeginTraversal();
        var bytes = new ByteWriter();
        try
        {
            SnapshotWriter.Write(roots, bytes, mapping: this);
        }
        finally
        {
            source.Marks.ContinueAfter(roots);
        }
        var machine = new PythonMachine(relocation.Image, limits) { Id = id, Fuel = fuelUsed };
        Copies = SnapshotReader.Fill(machine.Values, new ByteReader(bytes.Buffered));
        ValueInterpreter.Report(machine, 0);
        return machine;
    }

    /// <summary>Like <see cref="Run"/>, for a machine that continues the source in a program's place.</summary>
    public PythonMachine RunInPlaceOf(PythonMachine program)
    {
        roots.Heap.TakeStateFrom(source.Heap);
        roots.Heap.ArithmeticContext = source.Heap.ArithmeticContext;
        PythonMachine moved = Run(program.Limits, program.Id, program.FuelUsed);
        moved.Values.Modules.MainNumber = relocation.Modules[source.Modules.MainNumber];
        return moved;
    }

    /// <summary>
    /// Returns the new machine's counterpart of an object, or null if it was not reachable. Use it before the source
    /// runs again.
    /// </summary>
    public HeapObject? CopyOf(HeapObject item) =>
        _replacements.GetValueOrDefault(item, item).Mark is var mark && mark > _firstMark
            ? Copies[mark - _firstMark - 1]
            : null;

    public HeapObject Replace(HeapObject item)
    {
        if (_replacements.TryGetValue(item, out HeapObject? known))
            return known;
        HeapObject? replacement =
            item.Mark == HeapObject.Shared ? ReplaceConstant(item) : FindReplacement?.Invoke(item);
        return replacement is null || replacement == item
            ? item
            : _replacements[item] =
                replacement.Mark == HeapObject.Shared ? ReplaceConstant(replacement) ?? replacement : replacement;
    }

    /// <summary>
    /// Checks an object that is copied, after its class. The copy keeps its representation, so it must not get a class
    /// with another one, whatever made <see cref="FindReplacement"/> choose that class.
    /// </summary>
    /// <exception cref="ImageException">The layouts differ.</exception>
    public void CheckLayout(HeapObject item)
    {
        if (item.Class.IsBuiltIn || _replacements.GetValueOrDefault(item.Class) is not { } replacement)
            return;
        if ((replacement as ClassObject)?.Layout != item.Class.Layout)
            throw new ImageException(
                $"it holds an object of the class {item.Class.QualifiedName}, whose built-in base type has changed."
            );
    }

    public string Replace(string text) => relocation.Relocate(text);

    public int NumberOf(FunctionBody function) =>
        function.Program == relocation.To ? function.Number : relocation.Functions[function.Number];

    public FunctionBody FunctionInTraceback(HeapObject exception, int number) =>
        (RelocatedExceptions.Contains(exception) ? roots : source).Program.Functions[number];

    /// <summary>A constant that the target image lacks becomes an ordinary object.</summary>
    private HeapObject? ReplaceConstant(HeapObject item)
    {
        if (relocation.From == relocation.To || item is SingletonObject || relocation.From.NumberOf(item) < 0)
            return null;
        return relocation.FindConstant(item)
            ?? item switch
            {
                TupleObject tuple => new TupleObject(tuple.Items),
                BytesObject bytes => new BytesObject([.. bytes.Bytes]),
                BigIntegerObject big => new BigIntegerObject(big.Number),
                _ => new ComplexObject(((ComplexObject)item).Number),
            };
    }
}
