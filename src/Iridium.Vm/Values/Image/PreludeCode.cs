namespace Iridium.Vm.Values;

/// <summary>
/// The verified prelude of an image: its leading functions of module 1, the constants that they use, and the table of
/// their names. It is immutable, and shared by the images of a process that contain the same bytes for it.
/// </summary>
/// <remarks>
/// The prelude is nearly all of a small image. Its functions refer only to each other and to the leading constants and
/// globals, so they are valid in every image that has the same bytes for those. No result or charge may depend on
/// whether two images share it. Constants that are heap objects are therefore not shared, because an upgrade tells by
/// their identity which image they belong to.
/// </remarks>
internal sealed class PreludeCode
{
    /// <summary>The number of the prelude's module.</summary>
    public const int Module = 1;

    /// <summary>Each release has one prelude, and the programs of a process rarely come from more releases.</summary>
    private const int MaxKnown = 8;

    /// <summary>The newest comes first. Only its images keep a prelude alive.</summary>
    private static WeakReference<PreludeCode>[] _known = [];

    private readonly NameMap _quickNames;
    private readonly Dictionary<string, int> _constantStrings = [];
    private int[]? _starts;

    /// <param name="constants">The constants that the functions use, and those before them.</param>
    /// <param name="names">The number of each function that native code can call.</param>
    public PreludeCode(ReadOnlySpan<Value> constants, Dictionary<string, int> names)
    {
        ConstantCount = constants.Length;
        for (int number = 0; number < constants.Length; number++)
        {
            if (constants[number].String is { } text)
                _constantStrings.TryAdd(text, number);
        }
        Names = names;
        _quickNames = new NameMap(names.Count + 1);
        foreach (string name in names.Keys)
            _quickNames.TryAdd(name, default);
    }

    public int ConstantCount { get; }

    /// <summary>The number of globals that an image must have at least.</summary>
    public int GlobalCount { get; init; }

    public FunctionCode[] Functions { get; init; } = [];

    /// <summary>The index of each function's first inline cache.</summary>
    public int[] FirstCaches { get; init; } = [];

    public int CacheCount { get; init; }

    public IReadOnlyDictionary<string, int> Names { get; }

    // The parts as an image encodes them.
    public byte[] ConstantBytes { get; init; } = [];

    public byte[] FunctionBytes { get; init; } = [];

    public byte[] NameBytes { get; init; } = [];

    public byte[] Code { get; init; } = [];

    /// <summary>The string constants, and the names in the functions.</summary>
    public ImageStrings Strings =>
        field ??= new ImageStrings(
            _constantStrings.Select(pair => (pair.Key, pair.Value)),
            Functions.SelectMany(ImageStrings.NamesIn)
        );

    /// <summary>Returns the preludes that loaded images have, the newest first.</summary>
    public static IEnumerable<PreludeCode> Known()
    {
        foreach (WeakReference<PreludeCode> reference in Volatile.Read(ref _known))
        {
            if (reference.TryGetTarget(out PreludeCode? prelude))
                yield return prelude;
        }
    }

    /// <summary>Offers the prelude to later images. If two threads race, one offer can be lost.</summary>
    public void Publish() =>
        Volatile.Write(
            ref _known,
            [.. Known().Prepend(this).Take(MaxKnown).Select(prelude => new WeakReference<PreludeCode>(prelude))]
        );

    public bool Has(string name) =>
        _quickNames.TryGet(name, out _) || _quickNames.IsIncomplete && Names.ContainsKey(name);

    /// <summary>Returns the number of the function that has an instruction.</summary>
    public int FunctionAt(int instruction)
    {
        int found = Array.BinarySearch(
            _starts ??= Array.ConvertAll(Functions, function => function.Start),
            instruction
        );
        return found >= 0 ? found : ~found - 1;
    }

    /// <summary>Replaces each string that equals one of the prelude's constants with that very object.</summary>
    public void ShareStrings(Span<Value> constants)
    {
        var lookup = _constantStrings.GetAlternateLookup<ReadOnlySpan<char>>();
        foreach (ref Value constant in constants)
        {
            if (constant.String is { } text && lookup.TryGetValue(text, out string? shared, out _))
                constant = shared;
        }
    }
}
