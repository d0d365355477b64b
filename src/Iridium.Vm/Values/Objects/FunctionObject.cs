namespace Iridium.Vm.Values;

/// <summary>A user-defined function, created when its <c>def</c> or <c>lambda</c> is executed.</summary>
internal sealed class FunctionObject : HeapObject
{
    internal FunctionBody Body;

    // These are null until they differ from the code's, so that creating a closure stores few references, and a
    // snapshot does not repeat the names of its image. A program can set them to strings of any length.
    private string? _name;
    private string? _qualifiedName;

    internal FunctionObject(FunctionBody body, CellObject[] cells)
        : base(Classes.Function)
    {
        Body = body;
        Cells = cells;
        if (body.Code.Defaults >= 0)
            TakeDefaults(((TupleObject)body.Program.Constants[body.Code.Defaults].Ref!).Items);
    }

    public FunctionCode Code => Body.Code;

    public string Name
    {
        get => _name ?? Code.Name;
        set => _name = value;
    }

    public string QualifiedName
    {
        get => _qualifiedName ?? Code.QualifiedName;
        set => _qualifiedName = value;
    }

    /// <summary>The defaults of the last positional parameters.</summary>
    public TupleObject Defaults
    {
        get => field ?? TupleObject.Empty;
        internal set;
    }

    /// <summary>The defaults of keyword-only parameters, or null.</summary>
    public DictObject? KeywordDefaults;

    /// <summary><c>__doc__</c> and <c>__module__</c>, if the program has changed them.</summary>
    internal DictObject? Details;

    /// <summary>The annotations dict, a function that computes it on first access, or an unbound value.</summary>
    public Value Annotate;

    /// <summary>The variables captured from enclosing functions.</summary>
    [Bounded("Each has one of at most 255 registers.")]
    internal CellObject[] Cells;

    internal override DictObject? Attributes { get; set; }

    public override string ToString() => ((ErrorText)$"<function {QualifiedName}>").ToString();

    /// <summary>
    /// Sets the defaults of a prelude function, which no FUNCTION instruction created. The last values belong to the
    /// keyword-only parameters, one each.
    /// </summary>
    [Bounded("A function has at most 255 parameters.")]
    private void TakeDefaults(ReadOnlySpan<Value> defaults)
    {
        int named = Code.Positional + (Code.TakesRest ? 1 : 0);
        int behind = Code.TakesKeywords ? 1 : 0;
        int count = Code.Parameters.Length - named - behind;
        Defaults = new TupleObject(defaults[..^count]);
        if (count == 0)
            return;
        Heap heap = Heap.Unlimited();
        KeywordDefaults = new DictObject(heap);
        for (int i = 0; i < count; i++)
            KeywordDefaults.Set(heap, Code.Parameters[named + i], defaults[^(count - i)]);
    }

    internal override long Size => 144 + 8 * Cells.Length;

    internal override void Visit(IFieldVisitor fields)
    {
        ((ObjectVisitor)fields).Visit(ref Body!);
        fields.Visit(ref _name);
        fields.Visit(ref _qualifiedName);
        TupleObject? defaults = Defaults;
        fields.Visit(ref Details);
        fields.Visit(ref defaults);
        fields.Visit(ref KeywordDefaults);
        fields.Visit(ref Annotate);
        if (fields.IsReading)
            Defaults = defaults;
        Cells ??= Code.Captures.Length == 0 ? [] : new CellObject[Code.Captures.Length];
        foreach (ref CellObject cell in Cells.AsSpan())
            fields.Visit(ref cell!);
    }
}
