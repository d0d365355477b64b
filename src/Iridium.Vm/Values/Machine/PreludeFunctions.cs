namespace Iridium.Vm.Values;

/// <summary>
/// One program's objects for the functions of the prelude, which native code calls when user code must run.
/// </summary>
internal sealed class PreludeFunctions(ValueMachine machine)
{
    /// <summary>A faster way to the functions in <see cref="_functions"/>.</summary>
    private NameMap? _used;

    private readonly Dictionary<string, FunctionObject> _functions = [];

    private ProgramCode Program => machine.Program;

    /// <summary>Whether the image has a prelude function. One that was not compiled from Python has none.</summary>
    public bool Has(string name) => Program.Prelude.Has(name);

    public FunctionObject Get(string name) =>
        _used is not null && _used.TryGet(name, out Value known) ? (FunctionObject)known.Ref! : Create(name);

    private FunctionObject Create([Bounded("The source or the library's code names it.")] string name)
    {
        if (_functions.TryGetValue(name, out FunctionObject? function))
            return function;
        if ((Program.FindPrelude(name) ?? Program.FindPrelude(Generators.ResumablePrefix + name)) is not { } body)
            throw new ProgramError(ErrorKind.SystemError, $"the image has no prelude function '{name}'");
        function = new FunctionObject(body, []);
        _functions[name] = function;
        (_used ??= new NameMap(2)).TryAdd(name, function);
        return function;
    }

    /// <summary>Forgets the function objects, with whatever a program has attached to them.</summary>
    public void Clear()
    {
        _functions.Clear();
        _used = null;
    }
}
