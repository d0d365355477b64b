using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

/// <summary>The result of <c>localcontext</c>: a context that applies inside a <c>with</c> block.</summary>
internal sealed class LocalContext() : LibraryObject(Type)
{
    private DecimalContext? _inner;
    private DecimalContext? _outer;

    public static ClassObject Type { get; } =
        new("ContextManager", "decimal", Classes.Object, () => new LocalContext());

    public static MemberTable Table { get; } =
        new() { { "__enter__", "self, /", Enter }, { "__exit__", "self, *args", Exit } };

    public static Value Make(ref NativeCall call)
    {
        DecimalContext original = call[0].IsNone ? DecimalMembers.Context(ref call) : call.Object<DecimalContext>(0);
        DecimalContext context = original.Copy(call.Heap);
        DictObject options = call.Object<DictObject>(1);
        foreach (int index in options.Indexes)
            ContextMembers.Set(context, options.KeyAt(index).String!, options.ItemAt(index));
        return new LocalContext { _inner = context };
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _inner);
        fields.Visit(ref _outer);
    }

    /// <summary>Otherwise all later calls would silently compute with the aborted call's precision.</summary>
    internal override void OnCallAborted(Heap heap) => Leave(heap);

    private void Leave(Heap heap)
    {
        heap.ArithmeticContext = _outer ?? heap.ArithmeticContext;
        _outer = null;
    }

    private static Value Enter(ref NativeCall call)
    {
        LocalContext self = call.Object<LocalContext>(0);
        self._outer = DecimalMembers.Context(ref call);
        call.Heap.ArithmeticContext = self._inner;
        return self._inner!;
    }

    private static Value Exit(ref NativeCall call)
    {
        call.Object<LocalContext>(0).Leave(call.Heap);
        return false;
    }
}
