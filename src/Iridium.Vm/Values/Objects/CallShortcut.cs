namespace Iridium.Vm.Values;

/// <summary>
/// Native code for the common calls of a library function that is written in Python with <c>*args</c>, such as a
/// dataclass's <c>__init__</c>. It reads the arguments where they are, so the call needs no frame, tuple or dict.
/// </summary>
/// <remarks>
/// A library function has a shortcut if the first variable that it captures holds one. A class has one if its
/// <c>__new__</c> is one.
/// </remarks>
internal abstract class CallShortcut(ClassObject @class, bool isFunction = false) : LibraryObject(@class)
{
    /// <summary>
    /// Whether programs get it as a function. A library function that captures it, such as a decorator's wrapper, does
    /// not stand for it.
    /// </summary>
    public bool IsFunction { get; } = isFunction;

    /// <summary>Performs the call, with the same effect as the function's own code.</summary>
    /// <param name="arguments">The positional arguments, followed by the keyword arguments.</param>
    /// <param name="keywords">The names of the keyword arguments.</param>
    /// <returns>
    /// The result, as a native function returns it. An unbound value with no <see cref="Continuation.Outcome"/>
    /// declines the call, which must then have had no effect. Invalid calls are declined, so that only the function's
    /// code reports errors.
    /// </returns>
    public abstract Value TryCall(ValueMachine machine, ReadOnlySpan<Value> arguments, ReadOnlySpan<Value> keywords);
}
