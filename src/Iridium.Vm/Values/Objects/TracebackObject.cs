namespace Iridium.Vm.Values;

/// <summary>The value of <c>exception.__traceback__</c>: a view of the exception's frame list.</summary>
internal sealed class TracebackObject(ExceptionObject exception) : LibraryObject(Type)
{
    private ExceptionObject? _exception = exception;

    public static ClassObject Type { get; } =
        new("traceback", "types", Classes.Object, () => new TracebackObject(null!));

    public static MemberTable Members { get; } = new() { { "tb_lineno", LineNumber }, { "tb_next", Next, SetNext } };

    public ExceptionObject Exception => _exception!;

    public override void VisitFields(IFieldVisitor fields) => fields.Visit(ref _exception);

    public override long? Hash(Heap heap, int seed) => 0;

    public override bool? IsEqual(Heap heap, Value other)
    {
        heap.Meter.Work(Exception.Traceback.Count / 8);
        return other.Ref is TracebackObject traceback
            && traceback.Exception.Traceback.SequenceEqual(Exception.Traceback);
    }

    private static ExceptionObject Of(ref NativeCall call) => call.Object<TracebackObject>(0).Exception;

    private static Value LineNumber(ref NativeCall call)
    {
        call.Meter.Loop(Of(ref call).Traceback.Count);
        return (long)(call.Machine.Introspection.TraceOf(Of(ref call)).FirstOrDefault()?.Position.Line ?? 0);
    }

    /// <summary>Returns the traceback without its outermost frame.</summary>
    [Bounded("A unit of fuel for each entry covers its copy.")]
    private static Value Next(ref NativeCall call)
    {
        var rest = new ExceptionObject(Of(ref call).Class);
        ProgramCode program = call.Machine.Program;
        call.Work(Of(ref call).Traceback.Count);
        rest.Traceback.AddRange(
            Of(ref call)
                .Traceback.Where(entry => !program.Modules[program.Functions[entry.Function].Code.Module].IsLibrary)
                .SkipLast(1)
        );
        call.Meter.Take(rest.Size);
        return rest.Traceback.Count > 0 ? new TracebackObject(rest) : Value.None;
    }

    /// <summary>
    /// Replaces all frames but the outermost. The exception changes only if it is given this traceback.
    /// </summary>
    private static Value SetNext(ref NativeCall call)
    {
        List<TracebackEntry> inner = call[1].IsNone ? [] : call.Object<TracebackObject>(1).Exception.Traceback;
        ProgramCode program = call.Machine.Program;
        call.Work(inner.Count + Of(ref call).Traceback.Count);
        call.Meter.Take(ExceptionObject.Bytes + ExceptionObject.EntryBytes * (inner.Count + 1));
        var joined = new ExceptionObject(Of(ref call).Class);
        joined.Traceback.AddRange(inner);
        joined.Traceback.AddRange(
            Of(ref call)
                .Traceback.Where(entry => !program.Modules[program.Functions[entry.Function].Code.Module].IsLibrary)
                .TakeLast(1)
        );
        call.Object<TracebackObject>(0)._exception = joined;
        return Value.None;
    }
}
