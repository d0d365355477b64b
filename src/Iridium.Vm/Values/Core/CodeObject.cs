namespace Iridium.Vm.Values;

/// <summary><c>function.__code__</c>, or the result of <c>compile</c>. Only the latter can be executed.</summary>
internal sealed class CodeObject : LibraryObject
{
    private FunctionBody _body;

    /// <summary>The <c>co_name</c> that <c>replace</c> has given this object. Tracebacks keep the original.</summary>
    private string? _name;

    public CodeObject(FunctionBody body)
        : base(Type) => _body = body;

    public FunctionBody Body => _body;

    public static ClassObject Type { get; } = new("code", "types", Classes.Object, () => new CodeObject(null!));

    public static MemberTable Members { get; } =
        new()
        {
            { "co_name", static (ref call) => call.Object<CodeObject>(0)._name ?? Of(ref call).Name },
            {
                "replace",
                "self, /, *, co_name",
                static (ref call) =>
                    new CodeObject(call.Object<CodeObject>(0)._body) { _name = call.String(1) }
            },
            { "co_qualname", static (ref call) => Of(ref call).QualifiedName },
            { "co_argcount", static (ref call) => (long)Of(ref call).Positional },
            { "co_posonlyargcount", static (ref call) => (long)Of(ref call).PositionalOnly },
            { "co_kwonlyargcount", static (ref call) => CountKeywordOnly(Of(ref call)) },
            { "co_nlocals", static (ref call) => Names(call.Meter, Of(ref call), isFree: false).Count },
            { "co_flags", static (ref call) => Flags(Of(ref call)) },
            { "co_varnames", static (ref call) => Names(call.Meter, Of(ref call), isFree: false) },
            { "co_cellvars", CellNames },
            { "co_freevars", static (ref call) => Names(call.Meter, Of(ref call), isFree: true) },
            {
                "__repr__",
                "self, /",
                static (ref call) =>
                    call.Meter.Interpolate(
                        $"<code object {Of(ref call).Name} at 0x{call.Machine.Introspection.IdentityOf(call[0]):x}, "
                            + $"file \"{call.Machine.Program.SourceOf(Of(ref call)).File}\", line "
                            + $"{FirstLine(ref call).Bits}>"
                    )
            },
            { "co_firstlineno", FirstLine },
            { "co_filename", static (ref call) => call.Machine.Program.SourceOf(Of(ref call)).File },
        };

    /// <summary>Returns the function that runs the result of <c>compile</c> in two namespaces, or None.</summary>
    public static Value ToFunction(ref NativeCall call) =>
        call[0].Ref
            is CodeObject
            {
                _body: { Code: { FindsGlobalsByName: true, IsTopLevel: true, Captures.IsEmpty: true } } body
            }
            ? new FunctionObject(body, [])
            : Value.None;

    public override void VisitFields(IFieldVisitor fields)
    {
        ((ObjectVisitor)fields).Visit(ref _body);
        fields.Visit(ref _name);
    }

    public override long? Hash(Heap heap, int seed) => _body.Number - (_body.Code.Unit?.Place.Functions.Start ?? 0);

    public override bool? IsEqual(Heap heap, Value other) => other.Ref is CodeObject code && code._body == _body;

    /// <summary>
    /// The image records only the lines of statements, and the <c>def</c> and its decorators precede them.
    /// </summary>
    private static Value FirstLine(ref NativeCall call)
    {
        FunctionCode code = Of(ref call);
        ModuleCode module = call.Machine.Program.SourceOf(code);
        call.Work((module.Source?.Length ?? 0) / 32);
        int first = code.Positions.FirstOrDefault(position => position.Line > 0).Line,
            line = first;
        string header = $"def {code.Name}";
        while (line > 0 && !module.LineOf(line).Contains(header, StringComparison.Ordinal))
            line--;
        while (module.LineOf(line - 1).AsSpan().TrimStart().StartsWith('@'))
            line--;
        return line > 0 ? line : first;
    }

    private static int CountKeywordOnly(FunctionCode code) =>
        code.Parameters.Length - code.Positional - (code.TakesRest ? 1 : 0) - (code.TakesKeywords ? 1 : 0);

    /// <summary>The <c>CO_…</c> flags of <c>inspect</c>.</summary>
    private static int Flags(FunctionCode code) =>
        3
        | (code.TakesRest ? 4 : 0)
        | (code.TakesKeywords ? 8 : 0)
        | (code.QualifiedName.Contains("<locals>", StringComparison.Ordinal) ? 16 : 0)
        | (code.IsGenerator, code.IsCoroutine) switch
        {
            (true, true) => 512,
            (true, _) => 32,
            (_, true) => 128,
            _ => 0,
        };

    private static FunctionCode Of(ref NativeCall call) => call.Object<CodeObject>(0)._body.Code;

    /// <summary>Lists variables in order, with <c>*args</c> after the keyword-only parameters.</summary>
    [Bounded("It charges for sorting the variables, and takes the size of the tuple.")]
    private static TupleObject Names(Meter meter, FunctionCode code, bool isFree)
    {
        meter.Work(4 + 2L * code.Variables.Length);
        int rest = code.TakesRest ? code.Positional : -1;
        int behind = code.Parameters.Length - (code.TakesKeywords ? 1 : 0);
        int first = code.Parameters.Length;
        int end = first + code.Captures.Length;
        return meter.TakeObject(
            new TupleObject([
                .. code
                    .Variables.Where(variable =>
                        variable.Name is not (ValueMachine.GlobalsVariable or ValueMachine.LocalsVariable)
                    )
                    .Where(variable => isFree == (variable.Register >= first && variable.Register < end))
                    .OrderBy(variable => variable.Register == rest ? behind - 0.5 : variable.Register)
                    .Select(variable => (Value)variable.Name),
            ])
        );
    }

    /// <summary>The variables that nested functions capture. The code begins by putting each into a cell.</summary>
    [Bounded("It charges for each variable, and takes the size of the tuple.")]
    private static Value CellNames(ref NativeCall call)
    {
        FunctionBody body = call.Object<CodeObject>(0)._body;
        call.Work(4 + 4L * body.Code.Variables.Length);
        HashSet<byte> cells =
        [
            .. Enumerable
                .Range(0, Math.Min(body.Length, body.Code.Variables.Length))
                .Select(index => EncodedInstruction.At(body, index))
                .TakeWhile(instruction => instruction.Opcode == Isa.Opcode.Cell)
                .Select(instruction => instruction.A),
        ];
        return call.Meter.TakeObject(
            new TupleObject([
                .. body
                    .Code.Variables.Where(variable =>
                        cells.Contains(variable.Register) && variable.Name != ValueMachine.GlobalsVariable
                    )
                    .Select(variable => (Value)variable.Name),
            ])
        );
    }
}
