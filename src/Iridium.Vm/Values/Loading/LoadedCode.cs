using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>
/// The <see cref="CodeUnit"/>s of one machine, and their places in its own copy of the image's tables.
/// </summary>
internal sealed unsafe class LoadedCode
{
    /// <summary>The longest string of a module that is shared like a name of the image.</summary>
    private const int MaxNameLength = 48;

    private static readonly Comparer<CodeUnit> ByAddress = Comparer<CodeUnit>.Create(
        (left, right) => ((nuint)left.Ops).CompareTo((nuint)right.Ops)
    );

    private readonly ProgramCode _program;
    private readonly ExtentPool _constants;
    private readonly ExtentPool _functions;
    private readonly ExtentPool _caches;
    private readonly List<CodeUnit> _byAddress = [];
    private readonly List<CodeUnit> _modules = [];

    /// <summary>
    /// The short strings of the modules. A module is never released, so they can be the names of attributes in a shape.
    /// </summary>
    private readonly HashSet<string> _names = [];
    private CodeUnit? _recent;

    /// <param name="program">A machine's own copy of an image's tables.</param>
    public LoadedCode(ProgramCode program)
    {
        _program = program;
        _constants = new ExtentPool(program.Constants.Length);
        _functions = new ExtentPool(program.Functions.Length);
        _caches = new ExtentPool(program.Caches);
    }

    /// <summary>The modules, in the order in which they were loaded.</summary>
    public IReadOnlyList<CodeUnit> Modules => _modules;

    /// <summary>The number of inline caches of the image and all units.</summary>
    public int Caches => _caches.End;

    /// <summary>Returns a module's short string with the same content, or null.</summary>
    public string? FindName(string text) =>
        text.Length <= MaxNameLength && _names.TryGetValue(text, out string? name) ? name : null;

    /// <summary>Verifies a unit and adds it to the tables.</summary>
    /// <param name="image">An image with one module.</param>
    /// <param name="isModule">See <see cref="CodeUnit.IsModule"/>.</param>
    /// <param name="strings">The unit's <see cref="CodeUnit.Strings"/>, if it comes from a snapshot.</param>
    /// <exception cref="ImageException">The image is invalid.</exception>
    public CodeUnit Add(byte[] image, bool isModule, IEnumerable<string> strings)
    {
        var own = new OrderedDictionary<string, string>();
        foreach (string text in strings)
            own.TryAdd(text, text);
        ImageContents contents = ImageLoader.ReadUnit(image, text => Intern(text, own, isModule));
        ModuleCode module = contents.Modules[0];
        if (isModule ? _modules.Exists(other => other.Source.Name == module.Name) : contents.Globals.Length > 0)
            throw new ImageException("A unit of code has variables that exist already.");
        if (isModule && _program.Files.TryGetValue(module.File, out ReadOnlyMemory<byte> source))
            contents.Modules[0] = module with { SourceBytes = source };
        var place = new UnitPlace(
            isModule ? _program.Modules.Length : _program.Base.Modules.Length,
            new Extent(_program.Globals.Length, contents.Globals.Length),
            _constants.Take(contents.Constants.Length),
            _functions.Take(contents.Functions.Length),
            _caches.Take(contents.Caches)
        );
        var unit = new CodeUnit(image, contents, place, _program)
        {
            IsModule = isModule,
            Strings = [.. own.Values.Select(text => (Value)text)],
        };
        _program.Add(unit, contents.Constants);
        if (isModule)
            _modules.Add(unit);
        Index(unit);
        return unit;
    }

    /// <summary>Lets <see cref="FunctionAt"/> find the units of a machine whose frames this one takes over.</summary>
    public void IndexUnitsOf(LoadedCode other)
    {
        foreach (CodeUnit unit in other._byAddress)
            Index(unit);
    }

    /// <summary>Returns the function that an instruction belongs to, or null if it is in no unit.</summary>
    public FunctionBody? FunctionAt(Op* op)
    {
        if (_recent is null || !_recent.Contains(op))
            _recent = UnitAt(op);
        return _recent?.FunctionAt(op);
    }

    /// <summary>Releases the units that are not modules and that a count has not reached.</summary>
    public void ReleaseUnmarked(int mark)
    {
        foreach (CodeUnit unit in _byAddress.Where(IsUnused))
            _program.Remove(unit);
        _byAddress.RemoveAll(IsUnused);
        _recent = null;
        _constants.Reset(_byAddress.Select(unit => unit.Place.Constants));
        _functions.Reset(_byAddress.Select(unit => unit.Place.Functions));
        _caches.Reset(_byAddress.Select(unit => unit.Place.Caches));

        bool IsUnused(CodeUnit unit) => !unit.IsModule && unit.Mark != mark;
    }

    private void Index(CodeUnit unit)
    {
        int place = _byAddress.BinarySearch(unit, ByAddress);
        if (place < 0)
            _byAddress.Insert(~place, unit);
    }

    private CodeUnit? UnitAt(Op* op)
    {
        int count = Bisection.CountLeading(_byAddress.Count, (Units: _byAddress, Op: (nuint)op), static (at, index) =>
            (nuint)at.Units[index].Ops <= at.Op
        );
        return count > 0 && _byAddress[count - 1].Contains(op) ? _byAddress[count - 1] : null;
    }

    private string Intern(string text, OrderedDictionary<string, string> own, bool isModule)
    {
        if (text.Length == 1 && CodePoints.IsShared(text))
            return CodePoints.Of(text[0]);
        if (own.TryGetValue(text, out string? known))
            return known;
        string shared = _program.FindString(text) ?? text;
        if (!isModule || text.Length > MaxNameLength)
            own.Add(text, shared);
        else if (_program.FindString(text) is null)
            _names.Add(text);
        return shared;
    }
}
