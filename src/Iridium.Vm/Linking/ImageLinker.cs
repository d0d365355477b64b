using Iridium.Vm.Image;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Vm.Linking;

/// <summary>
/// Appends functions, globals and modules of an older image to a version's image, whose own numbering stays as it is.
/// The result depends only on what is kept and in which order.
/// </summary>
/// <param name="start">What the version's image already has.</param>
/// <param name="nameOfGlobal">Returns the name under which a slot of the older image is kept.</param>
/// <param name="oldVersion">The label of functions that were not retained before.</param>
internal sealed class ImageLinker(Relocation start, Func<int, string> nameOfGlobal, int oldVersion)
{
    private readonly ImageBuilder _image = ImageBuilder.Extending(start.To, retains: true);
    private readonly int[] _functions = [.. start.Functions],
        _globals = [.. start.Globals],
        _modules = [.. start.Modules];
    private readonly Queue<(FunctionBody Old, FunctionBuilder New)> _uncopied = [];
    private long _retainedCharacters;

    private ProgramCode From => start.From;

    /// <summary>Keeps a function, and the functions and slots that its code mentions.</summary>
    public int KeepFunction(int number)
    {
        if (_functions[number] >= 0)
            return _functions[number];
        FunctionBuilder copy = _image.NewFunction();
        _uncopied.Enqueue((From.Functions[number], copy));
        return _functions[number] = copy.Number;
    }

    public int KeepGlobal(int slot) =>
        _globals[slot] >= 0
            ? _globals[slot]
            : _globals[slot] = _image.Global(KeepModule(From.Globals[slot].Module), nameOfGlobal(slot));

    /// <param name="number">The module's index in the older image.</param>
    /// <param name="canBeImported">
    /// Whether its top-level code is kept. It is not needed if the module has been imported.
    /// </param>
    public int KeepModule(int number, bool canBeImported = false)
    {
        if (_modules[number] >= 0)
            return _modules[number];
        ModuleCode module = From.Modules[number];
        int main = canBeImported ? KeepFunction(module.Main) : 0;
        return _modules[number] = _image.AddModule(module with { Main = main, Source = null });
    }

    /// <exception cref="ImageException">The linked image is too large.</exception>
    public Relocation Link()
    {
        while (_uncopied.TryDequeue(out (FunctionBody Old, FunctionBuilder New) next))
            Copy(next.Old, next.New);
        VerifiedImage linked = Verifier.Load(_image.ToBytes(), start.To.Files, Limits.Default, From.Library);
        return new Relocation(From, linked, _functions, _globals, _modules);
    }

    private void Copy(FunctionBody old, FunctionBuilder copy)
    {
        FunctionCode code = old.Code;
        RetainedSource source = code.Retained ?? RetainedSource.Of(code, From.Modules[code.Module], oldVersion);
        // Any number of functions can share one long line.
        _retainedCharacters += source.Lines.Source?.Length ?? 0;
        if (_retainedCharacters > Limits.MaxImageBytes)
            throw new ImageException("the source of its old code is too large to keep.");
        code = code with { Module = KeepModule(code.Module), Retained = source };
        copy.CopyFrom(old, code, KeepConstant, KeepGlobal, KeepFunction);
    }

    private int KeepConstant(int number) => _image.Constant(From.Constants[number]);
}
