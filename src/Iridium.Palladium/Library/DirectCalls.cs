using Iridium.Palladium.Library.Modules.Operators;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// Applies a key or a mapped function from native code, if it is a getter, a conversion or a built-in that needs no
/// user code for the item. A call through the machine costs several times as much.
/// </summary>
internal static class DirectCalls
{
    /// <summary>Python code takes over for more items, because it can be interrupted.</summary>
    private const int MaxItems = 200_000;

    /// <summary>
    /// Returns the function's results, or null if the machine has to call it or it has raised an exception.
    /// </summary>
    public static ListObject? TryMap(ref NativeCall call, Value function, scoped ReadOnlySpan<Value> items)
    {
        if (function.Ref is FunctionObject || items.Length > MaxItems)
            return null;
        var results = new ListObject(call.Meter, items.Length);
        foreach (Value item in items)
        {
            call.Work(1);
            if (Apply(ref call, function, item) is not { IsBound: true } result)
                return null;
            results.Add(call.Heap, result);
        }
        return results;
    }

    /// <returns>An unbound value if the machine has to call the function, or if it has raised an exception.</returns>
    public static Value TryApply(ref NativeCall call, Value function, Value item)
    {
        call.Work(1);
        return Apply(ref call, function, item);
    }

    private static Value Apply(ref NativeCall call, Value function, Value item)
    {
        switch (function.Ref)
        {
            case ItemGetter or AttributeGetter when Classes.Of(function).IsBuiltIn:
                return ((IPlainGetter)function.Ref).TryGet(call.Machine, item);
            case BoundMethod
            {
                Function.Ref: NativeFunction { Owner: "dict", Name: "get" or "__getitem__" },
                Self.Ref: DictObject dict
            }:
                return dict.TryFind(call.Heap, item, out int index) && index >= 0 ? dict.ItemAt(index) : default;
            case NativeFunction { FastPath: FastPath.Length }
                when item.Object is { Class.IsBuiltIn: true, PlainLength: >= 0 and var length }:
                return length;
            case NativeFunction native when item.Object is null && IsPure(native, item):
                return TryRun(ref call, native, item, default);
            case ClassObject type when type == Classes.Str && Strings.StringOf(call.Machine, item) is { } text:
                return text;
            case ClassObject type
                when item.Object is null && (type == Classes.Int || type == Classes.Float || type == Classes.Str):
                var constructor = (NativeFunction)call.Machine.Members.FindMember(type, "__new__").Ref!;
                return TryRun(ref call, constructor, type, item);
            default:
                return default;
        }
    }

    /// <summary>Whether a function takes the scalar and never defers for it.</summary>
    private static bool IsPure(NativeFunction native, Value item) =>
        native.IsMethod
            ? item.Ref is string && native.Receiver == Classes.Str && native.Name is not ("format" or "encode")
        : native.Owner == "math" ? item.Ref is not string && native.Parameters.Names is ["x", ..]
        : native is { Owner: "", Name: "ord" or "chr" }
            || native.FastPath == FastPath.Length && item.Ref is string
            || native.FastPath == FastPath.Absolute
                && (item.IsFloat || item is { IsInteger: true, Bits: > long.MinValue });

    private static Value TryRun(ref NativeCall call, NativeFunction native, Value first, Value second)
    {
        Span<Value> arguments = [first, second, default, default];
        int count = second.IsBound ? 2 : 1;
        if (native.Parameters.Count > arguments.Length || !native.Parameters.TryComplete(arguments, ref count))
            return default;
        call.Work(native.Price);
        var direct = new NativeCall(call.Machine, arguments[..count], native);
        long used = call.Meter.Used;
        return call.Meter.TakeResult(native.Code(ref direct), used);
    }
}
