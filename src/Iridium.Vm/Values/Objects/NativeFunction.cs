namespace Iridium.Vm.Values;

/// <summary>
/// A function in C#. It works on plain data; where it needs code of the program it says which, see
/// <see cref="NativeCall.Defer"/>. <c>default</c> means that it failed or deferred.
/// </summary>
public delegate Value Native(ref NativeCall call);

/// <summary>A built-in function or a method of a built-in type. Shared by all programs, so it never changes.</summary>
public sealed class NativeFunction : HeapObject
{
    /// <param name="name">As the program writes it.</param>
    /// <param name="parameters">As Python would write them: <c>"iterable, /, *, key=None, reverse=False"</c>. The machine binds
    /// arguments to them, so that <c>call[1]</c> is <c>key</c> however it was given, and raises the TypeErrors. A default may
    /// be None, a truth value, an integer or a text; with nothing behind its <c>=</c> the parameter stays unbound. What
    /// <c>*rest</c> takes is a tuple, <c>**rest</c> a dict. A method has <c>self</c> first.</param>
    /// <param name="code">What it does.</param>
    public NativeFunction(string name, string parameters, Native code)
        : base(Classes.NativeFunction)
    {
        Mark = Shared;
        Name = name;
        Parameters = NativeParameters.Parse(parameters);
        Code = code;
    }

    public string Name { get; }

    /// <summary>The module or type that it is found in, for messages and snapshots: set when the library is put together.</summary>
    public string Owner { get; internal set; } = "";

    internal NativeParameters Parameters { get; }

    internal Native Code { get; }

    /// <summary>Whether it is bound to the object that it is found on; <c>len</c> in a class is not.</summary>
    internal bool IsMethod { get; set; }

    /// <summary>What <c>self</c> must be an instance of, or <c>cls</c> derive from; null if anything will do.</summary>
    internal ClassObject? Receiver { get; set; }

    /// <summary>What the machine may do in its place; set with <see cref="Owner"/>.</summary>
    internal FastPath FastPath;

    public override string ToString() => $"<built-in function {Name}>";
}
