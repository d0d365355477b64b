namespace Iridium.Vm.Values;

/// <summary>A Python exception.</summary>
internal sealed class ExceptionObject : HeapObject
{
    [ChargedByCaller("The arguments.")]
    public ExceptionObject(ClassObject @class, params ReadOnlySpan<Value> arguments)
        : base(@class) => Arguments = new TupleObject(arguments);

    /// <summary><c>args</c>. For most exceptions, the only item is the message.</summary>
    public TupleObject Arguments;

    /// <summary><c>__cause__</c>: the exception after <c>raise … from</c>, or null.</summary>
    public ExceptionObject? Cause;

    /// <summary><c>__context__</c>: the exception that was being handled when this one was raised, or null.</summary>
    public ExceptionObject? Context;

    /// <summary>Whether tracebacks omit the context, as they do after <c>raise … from</c>.</summary>
    public bool SuppressContext;

    /// <summary>The frames that the exception passed through, innermost first.</summary>
    public List<TracebackEntry> Traceback { get; private set; } = [];

    internal override DictObject? Attributes { get; set; }

    /// <summary>
    /// The fields of built-in exception types, such as <c>name</c> and <c>errno</c>, which <c>vars()</c> does not show.
    /// </summary>
    internal DictObject? Details;

    /// <summary>The detail that marks <see cref="OutOfMemory"/>. Programs have no way to set it.</summary>
    private const string LimitDetail = "<limit>";

    /// <summary>
    /// Whether this MemoryError came from the memory limit. One that a program creates itself is an ordinary exception.
    /// </summary>
    public bool IsMemoryLimit => Details?.Contains(LimitDetail) == true;

    /// <summary>
    /// The MemoryError for a request that was rejected before anything was allocated. The program may catch it.
    /// </summary>
    public static ExceptionObject OutOfMemory()
    {
        var heap = Heap.Unlimited();
        var error = new ExceptionObject(Classes.Of(ErrorKind.MemoryError)) { Details = new DictObject(heap) };
        error.Details.Set(heap, LimitDetail, true);
        return error;
    }

    /// <summary>Returns a built-in field or an attribute, or an unbound value if it was never set.</summary>
    internal Value Detail(string name) =>
        Details?.Get(name) is { IsBound: true } detail ? detail : Attributes?.Get(name) ?? default;

    internal const long Bytes = 220,
        EntryBytes = 16;

    internal override long Size => Bytes + EntryBytes * Traceback.Count;

    /// <summary>
    /// The entries of the traceback that have been charged. An exception that is raised again keeps its earlier ones.
    /// </summary>
    internal int ChargedEntries;

    /// <summary>Returns the number of entries that the traceback has gained since the last call.</summary>
    internal int TakeUnchargedEntries()
    {
        int added = Math.Max(0, Traceback.Count - ChargedEntries);
        ChargedEntries = Traceback.Count;
        return added;
    }

    internal override void Visit(IFieldVisitor fields)
    {
        if (fields.IsSnapshot)
            fields.Visit(ref ChargedEntries);
        fields.Visit(ref Arguments);
        fields.Visit(ref Cause);
        fields.Visit(ref Context);
        fields.Visit(ref Details);
        fields.Visit(ref SuppressContext);
        Traceback ??= [];
        int count = fields.Visit(Traceback.Count);
        for (int index = 0; index < count; index++)
        {
            (int function, int instruction) = fields.IsReading ? default : Traceback[index];
            if (fields is ObjectVisitor visitor)
                visitor.VisitTracedFunction(ref function);
            else
                fields.Visit(ref function);
            fields.Visit(ref instruction);
            if (fields.IsReading)
                Traceback.Add(new TracebackEntry(function, instruction));
        }
    }

    /// <remarks>Omits object arguments, because the exception can be one of its own arguments.</remarks>
    [Bounded("Value.ToString truncates the argument.")]
    public override string ToString() =>
        Arguments.Items is [{ Ref: not HeapObject } first, ..] ? $"{Class.Name}: {first}" : Class.Name;
}

/// <summary>One frame of a traceback.</summary>
/// <param name="Function">The index of the function in the image.</param>
/// <param name="Instruction">The instruction that was executing.</param>
internal readonly record struct TracebackEntry(int Function, int Instruction);
