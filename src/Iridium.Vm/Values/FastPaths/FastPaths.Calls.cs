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
    /// Sets the registers that follow the parameters: the captured cells, and variables that are not bound yet.
    /// </summary>
    [MethodImpl(Inlined)]
    public static void FillFrame(Span<Value> registers, FunctionObject function)
    {
        FunctionBody body = function.Body;
        int register = body.FirstCell;
        foreach (CellObject cell in function.Cells)
            Put(ref registers[register++], cell);
        while (register < body.Variables)
            registers[register++] = default;
    }

    /// <summary>Gives the unbound parameters from a place on their defaults.</summary>
    /// <returns>False if one has none.</returns>
    [MethodImpl(Inlined)]
    public static bool FillDefaults(Span<Value> parameters, FunctionObject function, int place)
    {
        FunctionBody body = function.Body;
        ReadOnlySpan<Value> defaults = function.Defaults.Items;
        bool isWhole = true;
        for (; place < body.FirstCell; place++)
        {
            if (parameters[place].IsBound)
                continue;
            Value value =
                place >= body.Positional ? function.KeywordDefaults?.Get(body.Code.Parameters[place]) ?? default
                : body.Positional - place <= defaults.Length ? defaults[^(body.Positional - place)]
                : default;
            Initialize(ref parameters[place], value);
            isWhole &= value.IsBound;
        }
        return isWhole;
    }
}
