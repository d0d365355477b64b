using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The usual default factories of <c>defaultdict</c> and of dataclass fields.</summary>
internal static class EmptyValues
{
    /// <summary>
    /// Returns what the factory returns when it is called without arguments, or an unbound value for any other factory.
    /// </summary>
    public static Value Create(Heap heap, Value factory) =>
        factory.Ref == Classes.List ? new ListObject(heap.Meter)
        : factory.Ref == Classes.Int ? 0L
        : factory.Ref == Classes.Dict ? new DictObject(heap)
        : factory.Ref == Classes.Set ? new SetObject(heap)
        : factory.Ref == Classes.Float ? (Value)0.0
        : default(Value);
}
