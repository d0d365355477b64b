using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>
/// Builds a version 2 image. Constants, globals, functions and modules are numbered in the order added, and an image
/// that extends another keeps its numbers.
/// </summary>
internal sealed class ImageBuilder
{
    private readonly List<Value> _constants = [];
    private readonly Dictionary<(object, int, int), int> _known = [];
    private readonly OrderedDictionary<GlobalCode, int> _slots = [];
    private readonly List<ModuleCode> _modules = [];
    private readonly List<FunctionBuilder> _functions = [];
    private readonly Dictionary<string, int> _prelude = new(StringComparer.Ordinal);

    public ImageBuilder() { }

    /// <summary>
    /// Creates a builder that starts with the contents of another, such as the prelude, and keeps their numbers.
    /// </summary>
    public ImageBuilder(ImageBuilder start)
    {
        _constants = [.. start._constants];
        _known = new(start._known);
        _slots = new(start._slots);
        _modules = [.. start._modules];
        _functions = [.. start._functions];
        _prelude = new(start._prelude, StringComparer.Ordinal);
    }

    /// <summary>If the image has code that an upgrade retains, how much of it is the version's own.</summary>
    public OwnCounts? Own { get; init; }

    /// <summary>Creates a builder that starts with the contents of a loaded image, and keeps their numbers.</summary>
    /// <param name="retains">Whether all that is added is code that an upgrade retains from earlier versions.</param>
    public static ImageBuilder Extending(ProgramCode program, bool retains = false)
    {
        var image = new ImageBuilder { Own = retains ? program.Own : null };
        image._constants.AddRange(program.Constants);
        image._modules.AddRange(program.Modules);
        foreach (GlobalCode global in program.Globals)
            image.Global(global.Module, global.Name);
        foreach (FunctionBody function in program.Functions)
            image.NewFunction().CopyFrom(function.Code, program.BytesOf(function.Code));
        foreach ((string name, int function) in program.Prelude.Names)
            image.AddPrelude(name, function);
        return image;
    }

    /// <summary>Returns the index of a constant. Equal strings and numbers share an index.</summary>
    /// <param name="value">None, a number, a string, bytes, <c>...</c>, or a tuple of those.</param>
    public int Constant(Value value)
    {
        if (value.Ref is HeapObject)
            return Add(value);
        // A long hashes as the xor of its halves, which a script can make collide. A tuple mixes its parts with a
        // random seed.
        (object, int, int) key = (value.Ref!, (int)value.Bits, (int)(value.Bits >> 32));
        if (!_known.TryGetValue(key, out int number))
        {
            number = Add(value);
            _known[key] = number;
        }
        return number;
    }

    /// <summary>Adds a module. Module 0 is the main module, whose top-level code runs first.</summary>
    public int AddModule(ModuleCode module)
    {
        _modules.Add(module);
        return _modules.Count - 1;
    }

    /// <summary>
    /// Returns the slot of a module variable, or of a built-in that the module uses. Each name has one slot.
    /// </summary>
    public int Global(int module, string name)
    {
        _slots.TryAdd(new GlobalCode(name, module), _slots.Count, out int slot);
        return slot;
    }

    /// <summary>Starts a function. Its index is assigned immediately, and its code can be emitted later.</summary>
    public FunctionBuilder NewFunction()
    {
        var function = new FunctionBuilder(_functions.Count);
        _functions.Add(function);
        return function;
    }

    /// <summary>Registers a function by name for native functions and the PRELUDE instruction.</summary>
    public void AddPrelude(string name, int function) => _prelude[name] = function;

    /// <summary>Serializes the image.</summary>
    /// <exception cref="InvalidOperationException">A function was not finished.</exception>
    public byte[] ToBytes()
    {
        var to = new ImageWriter();
        to.Number(_constants.Count);
        foreach (Value constant in _constants)
            to.Constant(constant);
        to.Number(_slots.Count);
        foreach ((string name, int module) in _slots.Keys)
        {
            to.Text(name);
            to.Number(module);
        }
        to.Number(_modules.Count);
        foreach (ModuleCode module in _modules)
            to.Module(module);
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
        if (Own is { } own)
            to.Retained(own, _functions.Skip(own.Functions).Select(function => function.Code.Retained!));
        var code = new List<byte>();
        foreach (FunctionBuilder function in _functions)
            code.AddRange(function.Bytes);
        return ImageFormat.Compose(version: 2, to.ToBytes(), [.. code]);
    }

    private int Add(Value constant)
    {
        _constants.Add(constant);
        return _constants.Count - 1;
    }
}
