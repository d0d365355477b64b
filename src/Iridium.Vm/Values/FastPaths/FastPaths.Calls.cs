using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <remarks>Calls of Python functions.</remarks>
internal static unsafe partial class FastPaths
{
    /// <summary>Returns the compiled code of a bound method, or null.</summary>
    public static BodyCode? CodeOfMethod(BoundMethod method) =>
        method.Function.Ref is FunctionObject function ? function.Body.CallCode : null;

    /// <summary>
    /// Returns the compiled code of <c>__init__</c> if calling the class does nothing else but create an instance;
    /// otherwise null.
    /// </summary>
    public static BodyCode? CodeOfInitializer(ClassObject type) => type.DirectInitializer?.Body.CallCode;

    /// <summary>Returns the Python function behind a cached property, or null.</summary>
    public static FunctionObject? GetterOf(InlineCache caches, Value target) =>
        target.Object is { } item ? caches.For(item.Shape)?.Getter : null;

    /// <summary>Whether <c>next</c> does nothing else but resume a generator.</summary>
    [MethodImpl(Inlined)]
    public static bool IsResumedByNext(GeneratorObject generator) =>
        generator is { Identity: not GeneratorObject.Anonymous, Body.Code.IsCoroutine: false };

    /// <summary>
    /// Moves the arguments of a valid call into the parameters' registers, if that is free. Any other call is left
    /// unchanged.
    /// </summary>
    [MethodImpl(Inlined)]
    public static bool TryBind(Span<Value> stack, FunctionObject function, int count, TupleObject names)
    {
        FunctionBody body = function.Body;
        return count == body.FirstCell && count == body.Positional && names.Count == 0
            || body.BindsFreely && BindNames(stack, function, count, names.Items);
    }

    /// <summary>
    /// Sets the registers that follow the parameters: the captured cells, and variables that are not bound yet.
    /// </summary>
    [MethodImpl(Inlined)]
    [Bounded("A frame has at most 255 registers.")]
    public static void FillFrame(Span<Value> registers, FunctionObject function)
    {
        FunctionBody body = function.Body;
        int register = body.FirstCell;
        foreach (CellObject cell in function.Cells)
            Put(ref registers[register++], cell);
        while (register < body.Variables)
            registers[register++] = default;
    }

    /// <remarks>
    /// Arguments are reordered in the margin after the parameters, so a call that does not match is left unchanged.
    /// </remarks>
    [Bounded("The signature is short, or it would have KeywordFuel.")]
    private static bool BindNames(Span<Value> stack, FunctionObject function, int count, ReadOnlySpan<Value> names)
    {
        int parameters = function.Body.FirstCell;
        int positional = count - names.Length;
        if (positional > function.Body.Positional || count > parameters)
            return false;
        // Without keywords, nothing is overwritten.
        Span<Value> sorted = names.IsEmpty ? stack : stack[parameters..];
        if (!TryFindParameters(sorted, function, positional, stack[positional..], names))
            return false;
        for (int place = positional; place < parameters && !names.IsEmpty; place++)
            Copy(ref stack[place], ref sorted[place]);
        return true;
    }

    /// <summary>
    /// Sets the parameters that follow the positional arguments, from the keyword arguments and the defaults.
    /// </summary>
    /// <returns>False if one is missing, or a keyword is left over.</returns>
    [Bounded("The signature is short, or it would have KeywordFuel, and there are no more names than parameters.")]
    public static bool TryFindParameters(
        Span<Value> parameters,
        FunctionObject function,
        int positional,
        ReadOnlySpan<Value> named,
        ReadOnlySpan<Value> names
    )
    {
        FunctionCode code = function.Code;
        ReadOnlySpan<Value> defaults = function.Defaults.Items;
        int found = 0;
        for (int place = positional; place < code.Parameters.Length; place++)
        {
            int name = place < code.PositionalOnly ? -1 : names.Length - 1;
            while (name >= 0 && names[name].String != code.Parameters[place])
                name--;
            if (name >= 0)
                found++;
            Value value =
                name >= 0 ? named[name]
                : place >= code.Positional ? function.KeywordDefaults?.Get(code.Parameters[place]) ?? default
                : code.Positional - place <= defaults.Length ? defaults[^(code.Positional - place)]
                : default;
            if (!value.IsBound)
                return false;
            Put(ref parameters[place], value);
        }
        return found == names.Length;
    }
}
