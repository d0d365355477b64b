using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// A function implemented in C#. It operates on plain data and uses <see cref="NativeCall.Defer"/> when user code must
/// run. It returns <c>default</c> if it raised or deferred.
/// </summary>
internal delegate Value Native(ref NativeCall call);

/// <summary>
/// A built-in function or a method of a built-in type. It is immutable because all programs share it.
/// </summary>
internal sealed class NativeFunction : HeapObject
{
    /// <summary>Copies of facts in <see cref="Parameters"/>, which save every call a chain of loads.</summary>
    private readonly int _minArguments,
        _maxArguments;

    /// <summary>Creates a native function.</summary>
    /// <param name="name">The Python name.</param>
    /// <param name="parameters">
    /// The parameters in Python syntax: <c>"iterable, /, *, key=None, reverse=False"</c>. The VM binds the arguments
    /// and raises any TypeError, so <c>call[1]</c> is <c>key</c> however it was passed. A default can be None, a
    /// boolean, an integer or a string. With nothing after <c>=</c>, an omitted argument stays unbound. <c>*rest</c>
    /// receives a tuple and <c>**rest</c> a dict. A method declares <c>self</c> first.
    /// </param>
    public NativeFunction(string name, string parameters, Native code)
        : base(Classes.NativeFunction)
    {
        Mark = Shared;
        Name = LibraryStrings.Share(name);
        Parameters = NativeParameters.Of(parameters);
        _minArguments = Parameters.MinArguments;
        _maxArguments = Parameters.Positional;
        ParameterCount = Parameters.Count;
        Code = code;
        TakesClass = Parameters.Names is ["cls", ..];
    }

    /// <summary>Whether the first parameter is <c>cls</c>, as in <c>__new__</c> and class methods.</summary>
    internal bool TakesClass { get; }

    [Bounded("The library chooses it.")]
    public string Name { get; }

    /// <summary>
    /// The module or type that contains the function, for messages and snapshots. Set when the library is built.
    /// </summary>
    [Bounded("The library chooses it.")]
    public string Owner { get; internal set; } = "";

    internal NativeParameters Parameters { get; }

    internal int ParameterCount { get; }

    /// <summary>
    /// Whether <see cref="NativeParameters.TryComplete"/> would succeed within a number of registers.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool NeedsOnlyDefaults(int count, int room) =>
        count >= _minArguments && count <= _maxArguments && ParameterCount <= room;

    internal Native Code { get; }

    /// <summary>
    /// Fuel charged for every call, for a function whose fixed cost is far above that of an instruction.
    /// </summary>
    internal int Price { get; set; }

    /// <summary>
    /// Whether the function binds to the object that it is found on. <c>len</c> stored in a class does not.
    /// </summary>
    internal bool IsMethod { get; set; }

    /// <summary>
    /// The type that <c>self</c> must be an instance of, or that <c>cls</c> must derive from. Null if there is no
    /// constraint.
    /// </summary>
    internal ClassObject? Receiver { get; set; }

    /// <summary>The inline implementation that the VM can use instead. Set together with <see cref="Owner"/>.</summary>
    internal FastPath FastPath;

    public override string ToString() => $"<built-in function {Name}>";
}
