using System.Buffers.Binary;
using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>
/// Loads a version 2 image and validates every number in it. An accepted image cannot make the interpreter access
/// anything outside a frame, table or function.
/// </summary>
internal sealed class ImageLoader
{
    private readonly ImageReader _from;
    private Value[] _constants = [];
    private GlobalCode[] _globals = [];
    private ModuleCode[] _modules = [];
    private FunctionBody[] _functions = [];

    /// <summary>Where each constant begins in the data, and where the last one ends.</summary>
    private int[] _constantOffsets = [];

    /// <summary>The prelude of an earlier image, as long as this one's is found to be the same.</summary>
    private PreludeCode? _known;

    private int _preludeFunctions;
    private Extent _preludeHeaders;
    private Extent _preludeNames;

    private ImageLoader(ImageReader from) => _from = from;

    /// <param name="data">The read-only section. The result does not refer to it.</param>
    /// <param name="library">The library that the image runs with.</param>
    /// <exception cref="ImageException">The image is invalid.</exception>
    public static ProgramCode Load(ReadOnlyMemory<byte> data, ReadOnlySpan<byte> code, ILibrary library)
    {
        var from = new ImageReader(data);
        var loader = new ImageLoader(from);
        ImageContents image = loader.Read(code);
        var program = new ProgramCode(library, image) { Data = loader.SplitData(image.Prelude) };
        return program.HasDistinctNames ? program : throw from.Invalid("two globals or modules with the same name");
    }

    /// <summary>Reads the image of a <see cref="CodeUnit"/>, including its header.</summary>
    /// <param name="image">The untrusted bytes.</param>
    /// <param name="intern">Chooses the object for each string.</param>
    /// <exception cref="ImageException">The image is invalid.</exception>
    public static ImageContents ReadUnit(byte[] image, Func<string, string> intern)
    {
        int rest = image.Length - ImageFormat.HeaderBytes;
        int length =
            rest < 0 ? -1 : BinaryPrimitives.ReadInt32LittleEndian(image.AsSpan(ImageFormat.ReadOnlyLengthOffset));
        if (length < 0 || length > rest)
            throw new ImageException("A unit of code is truncated.");
        var from = new ImageReader(image.AsMemory(ImageFormat.HeaderBytes, length)) { InternForUnit = intern };
        return new ImageLoader(from).Read(image.AsSpan(ImageFormat.HeaderBytes + length));
    }

    private ImageContents Read(ReadOnlySpan<byte> code)
    {
        ReadConstants();
        ReadModules();
        int length = ReadFunctions(code);
        Dictionary<string, int>? names = ReadPreludeNames();
        var own = new OwnCounts(_functions.Length, _globals.Length, _modules.Length);
        if (!_from.IsAtEnd)
            own = ReadRetained(own);
        if (!_from.IsAtEnd)
            throw _from.Invalid("trailing bytes");
        if ((long)length * EncodedInstruction.Bytes != code.Length)
            throw new ImageException(
                $"The functions have {length} instructions together, and the code has {code.Length} bytes."
            );
        foreach (ModuleCode module in _modules)
            if ((uint)module.Main >= (uint)_functions.Length)
                throw _from.Invalid($"a module that begins with function {module.Main}");

        var verifier = new FunctionVerifier(_constants, _globals.Length, _functions);
        PreludeCode prelude = _known ?? VerifyPrelude(verifier, code, names!);
        prelude.ShareStrings(_constants);
        int shared = prelude.Functions.Length;
        for (int number = 0; number < shared; number++)
            _functions[number].FirstCache = prelude.FirstCaches[number];
        int caches = Verify(verifier, _functions.AsSpan(shared), code, prelude.CacheCount);
        byte[] ownCode = code[prelude.Code.Length..].ToArray();
        return new ImageContents(_constants, _globals, _modules, _functions, prelude, ownCode, caches, own);
    }

    private void ReadConstants()
    {
        _constants = new Value[_from.Count()];
        _constantOffsets = new int[_constants.Length + 1];
        _constantOffsets[0] = _from.Position;
        var strings = new Dictionary<string, string>();
        for (int index = 0; index < _constants.Length; index++)
        {
            Value constant = _from.Constant();
            // Intern equal strings, because names are compared by reference first.
            if (constant.Ref is string text && !strings.TryAdd(text, text))
                constant = strings[text];
            _constants[index] = constant;
            _constantOffsets[index + 1] = _from.Position;
        }
    }

    private void ReadModules()
    {
        _globals = new GlobalCode[_from.Count()];
        foreach (ref GlobalCode global in _globals.AsSpan())
            global = new GlobalCode(_from.Text(), (int)_from.Number());
        _modules = new ModuleCode[_from.Count()];
        foreach (GlobalCode global in _globals)
            if ((uint)global.Module >= (uint)_modules.Length)
                throw _from.Invalid($"a global of module {global.Module}");
        ILookup<int, (string, int)> slots = _globals
            .Index()
            .ToLookup(global => global.Item.Module, global => (global.Item.Name, global.Index));
        for (int number = 0; number < _modules.Length; number++)
            _modules[number] = _from.Module(slots[number]);
        if (_modules.Length == 0)
            throw _from.Invalid("no module");
        if (_from.InternForUnit is not null && _modules.Length > 1)
            throw _from.Invalid("a unit of code with several modules");
    }

    /// <returns>The number of instructions of all functions.</returns>
    private int ReadFunctions(ReadOnlySpan<byte> code)
    {
        _functions = new FunctionBody[_from.Count()];
        int start = _from.Position;
        int end = start;
        _known = SkipKnownPrelude(code);
        FunctionCode[] skipped = _known?.Functions ?? [];
        int length = 0;
        for (int number = 0; number < _functions.Length; number++)
        {
            FunctionCode function = number < skipped.Length ? skipped[number] : _from.Function(length, _modules.Length);
            _functions[number] = new FunctionBody(number, function);
            length += function.Length;
            if (number != _preludeFunctions || function.Module != PreludeCode.Module)
                continue;
            _preludeFunctions++;
            end = _from.Position;
        }
        _preludeHeaders = new Extent(start, end - start);
        if (_preludeFunctions != skipped.Length)
            _known = null;
        return length;
    }

    /// <summary>Finds a prelude with which the constants, functions and code begin, and skips its functions.</summary>
    private PreludeCode? SkipKnownPrelude(ReadOnlySpan<byte> code)
    {
        foreach (PreludeCode known in _modules.Length > PreludeCode.Module ? PreludeCode.Known() : [])
        {
            bool hasRoom =
                known.ConstantCount <= _constants.Length
                && known.GlobalCount <= _globals.Length
                && known.Functions.Length <= _functions.Length;
            if (!hasRoom || !code.StartsWith(known.Code))
                continue;
            if (
                BytesOfConstants(known.ConstantCount).SequenceEqual(known.ConstantBytes)
                && _from.TrySkip(known.FunctionBytes)
            )
                return known;
        }
        return null;
    }

    /// <returns>Null if they are those of the known prelude.</returns>
    private Dictionary<string, int>? ReadPreludeNames()
    {
        int start = _from.Position;
        Dictionary<string, int>? names = null;
        if (_known is null || !_from.TrySkip(_known.NameBytes))
        {
            _known = null;
            names = [];
            for (int left = _from.Count(); left > 0; left--)
                names[_from.Text()] = _from.Number(_functions.Length - 1, "function");
        }
        _preludeNames = new Extent(start, _from.Position - start);
        return names;
    }

    /// <returns>A prelude without functions if they depend on the rest of the image.</returns>
    private PreludeCode VerifyPrelude(FunctionVerifier verifier, ReadOnlySpan<byte> code, Dictionary<string, int> names)
    {
        FunctionBody[] functions = _functions[.._preludeFunctions];
        int caches = Verify(verifier, functions, code, firstCache: 0);
        bool isSelfContained =
            verifier.UsedFunctions <= functions.Length
            && names.Values.All(number => number < functions.Length)
            && Array.TrueForAll(functions, function => function.Code.Retained is null);
        if (functions.Length == 0 || !isSelfContained)
            return new PreludeCode([], names);
        var prelude = new PreludeCode(_constants.AsSpan(0, verifier.UsedConstants), names)
        {
            GlobalCount = verifier.UsedGlobals,
            Functions = Array.ConvertAll(functions, function => function.Code),
            FirstCaches = Array.ConvertAll(functions, function => function.FirstCache),
            CacheCount = caches,
            ConstantBytes = BytesOfConstants(verifier.UsedConstants).ToArray(),
            FunctionBytes = _from.All[_preludeHeaders.Start.._preludeHeaders.End].ToArray(),
            NameBytes = _from.All[_preludeNames.Start.._preludeNames.End].ToArray(),
            Code = code[..((functions[^1].Code.Start + functions[^1].Length) * EncodedInstruction.Bytes)].ToArray(),
        };
        prelude.Publish();
        return prelude;
    }

    /// <returns>The index of the inline cache that follows those of the functions.</returns>
    private static int Verify(
        FunctionVerifier verifier,
        ReadOnlySpan<FunctionBody> functions,
        ReadOnlySpan<byte> code,
        int firstCache
    )
    {
        foreach (FunctionBody function in functions)
        {
            function.FirstCache = firstCache;
            firstCache += verifier.Verify(
                function,
                code.Slice(
                    function.Code.Start * EncodedInstruction.Bytes,
                    function.Code.Length * EncodedInstruction.Bytes
                )
            );
        }
        return firstCache;
    }

    private ReadOnlySpan<byte> BytesOfConstants(int count) => _from.All[_constantOffsets[0].._constantOffsets[count]];

    /// <summary>Copies the read-only section, except for the parts that the prelude has already.</summary>
    private byte[][] SplitData(PreludeCode prelude)
    {
        ReadOnlySpan<byte> data = _from.All;
        if (prelude.Functions.Length == 0)
            return [data.ToArray()];
        return
        [
            data[.._constantOffsets[0]].ToArray(),
            prelude.ConstantBytes,
            data[_constantOffsets[prelude.ConstantCount].._preludeHeaders.Start].ToArray(),
            prelude.FunctionBytes,
            data[_preludeHeaders.End.._preludeNames.Start].ToArray(),
            prelude.NameBytes,
            data[_preludeNames.End..].ToArray(),
        ];
    }

    private OwnCounts ReadRetained(OwnCounts all)
    {
        var own = new OwnCounts(
            _from.Number(all.Functions, "function"),
            _from.Number(all.Globals, "global"),
            _from.Number(all.Modules, "module")
        );
        for (int number = own.Functions; number < _functions.Length; number++)
        {
            int version = _from.Number(int.MaxValue, "a version");
            int firstLine = _from.Number(int.MaxValue, "a line");
            var source = new RetainedSource(version, _from.Module([]) with { FirstLine = firstLine });
            _functions[number] = new FunctionBody(number, _functions[number].Code with { Retained = source });
        }
        return own;
    }
}

/// <summary>The verified parts of an image. <see cref="Code"/> is what follows the code of the prelude.</summary>
internal sealed record ImageContents(
    Value[] Constants,
    GlobalCode[] Globals,
    ModuleCode[] Modules,
    FunctionBody[] Functions,
    PreludeCode Prelude,
    byte[] Code,
    int Caches,
    OwnCounts Own
);
