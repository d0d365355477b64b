using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>
/// Puts an image of version 2 together. Constants, globals, functions and modules are numbered as they come, and an image that
/// begins with the same ones keeps their numbers: so a prompt can grow its program line by line.
/// </summary>
public sealed class ImageBuilder
{
    private readonly List<Value> _constants = [];
    private readonly Dictionary<(object, long), int> _known = [];
    private readonly List<(string Name, int Module)> _globals = [];
    private readonly Dictionary<(int Module, string Name), int> _slots = [];
    private readonly List<ModuleCode> _modules = [];
    private readonly List<FunctionBuilder> _functions = [];
    private readonly Dictionary<string, int> _prelude = new(StringComparer.Ordinal);

    public ImageBuilder()
    {
    }

    /// <summary>Begins with all that another one has so far, such as the prelude; what was numbered there keeps its number.</summary>
    public ImageBuilder(ImageBuilder start)
    {
        _constants = [.. start._constants];
        _known = new(start._known);
        _globals = [.. start._globals];
        _slots = new(start._slots);
        _modules = [.. start._modules];
        _functions = [.. start._functions];
        _prelude = new(start._prelude, StringComparer.Ordinal);
    }

    /// <summary>The number of a constant. Equal texts and numbers are one.</summary>
    /// <param name="value">None, a number, a text, bytes, <c>...</c>, or a tuple or frozenset of such.</param>
    public int Constant(Value value)
    {
        if (value.Ref is HeapObject) return Add(value);
        if (!_known.TryGetValue((value.Ref!, value.Bits), out int number))
            _known[(value.Ref!, value.Bits)] = number = Add(value);
        return number;
    }

    /// <summary>Adds a module. Number 0 is the program itself: its statements run first.</summary>
    public int AddModule(ModuleCode module)
    {
        _modules.Add(module);
        return _modules.Count - 1;
    }

    /// <summary>The slot of a module's variable, or of a built-in that it uses: the same name is the same slot.</summary>
    public int Global(int module, string name)
    {
        if (!_slots.TryGetValue((module, name), out int slot))
        {
            _slots[(module, name)] = slot = _globals.Count;
            _globals.Add((name, module));
        }
        return slot;
    }

    /// <summary>Begins a function. Its number is known at once; its code may come later.</summary>
    public FunctionBuilder NewFunction()
    {
        var function = new FunctionBuilder(_functions.Count);
        _functions.Add(function);
        return function;
    }

    /// <summary>Makes a function known to natives and to PRELUDE by a name.</summary>
    public void AddPrelude(string name, int function) => _prelude[name] = function;

    /// <exception cref="InvalidOperationException">A function was not finished.</exception>
    public byte[] ToBytes()
    {
        var to = new ImageWriter();
        to.Number(_constants.Count);
        foreach (Value constant in _constants) to.Constant(constant);
        to.Number(_globals.Count);
        foreach ((string name, int module) in _globals)
        {
            to.Text(name);
            to.Number(module);
        }
        to.Number(_modules.Count);
        foreach (ModuleCode module in _modules) to.Module(module);
        int start = 0;
        to.Number(_functions.Count);
        foreach (FunctionBuilder function in _functions)
        {
            to.Function(function.Code with { Start = start });
            start += function.Code.Length;
        }
        to.Number(_prelude.Count);
        foreach (string name in _prelude.Keys.Order(StringComparer.Ordinal))
        {
            to.Text(name);
            to.Number(_prelude[name]);
        }
        var code = new List<byte>();
        foreach (FunctionBuilder function in _functions) code.AddRange(function.Bytes);
        return ImageFormat.Compose(version: 2, to.ToBytes(), [.. code]);
    }

    private int Add(Value constant)
    {
        _constants.Add(constant);
        return _constants.Count - 1;
    }
}
