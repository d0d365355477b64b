using System.Buffers.Binary;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// Loads a version 2 image and validates every number in it. An accepted image cannot make the interpreter access
/// anything outside a frame, table or function.
/// </summary>
internal static class ImageLoader
{
    private const int InstructionBytes = 2 * InstructionSet.WordBytes;

    /// <exception cref="ImageException">The image is invalid.</exception>
    public static ProgramCode Load(ReadOnlyMemory<byte> data, ReadOnlySpan<byte> code, ILibrary library)
    {
        var from = new ImageReader(data);
        ImageContents image = Read(from, code);
        var program = new ProgramCode(
            library,
            image.Constants,
            image.Globals,
            image.Modules,
            image.Functions,
            image.Prelude,
            image.Code,
            image.Caches
        )
        {
            Own = image.Own,
        };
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
            throw new ImageException(ImageErrorKind.TooShort, 0, "A unit of code is truncated.");
        var from = new ImageReader(image.AsMemory(ImageFormat.HeaderBytes, length)) { InternForUnit = intern };
        ImageContents unit = Read(from, image.AsSpan(ImageFormat.HeaderBytes + length));
        return unit.Modules.Length == 1 ? unit : throw from.Invalid("a unit of code with several modules");
    }

    private static ImageContents Read(ImageReader from, ReadOnlySpan<byte> code)
    {
        var constants = new Value[from.Count()];
        var strings = new Dictionary<string, string>();
        for (int index = 0; index < constants.Length; index++)
        {
            Value constant = from.Constant();
            // Intern equal strings, because names are compared by reference first.
            if (constant.Ref is string text && !strings.TryAdd(text, text))
                constant = strings[text];
            constants[index] = constant;
        }
        var globals = new GlobalCode[from.Count()];
        foreach (ref GlobalCode global in globals.AsSpan())
            global = new GlobalCode(from.Text(), (int)from.Number());
        var modules = new ModuleCode[from.Count()];
        foreach (GlobalCode global in globals)
            if ((uint)global.Module >= (uint)modules.Length)
                throw from.Invalid($"a global of module {global.Module}");
        ILookup<int, (string, int)> slots = globals
            .Index()
            .ToLookup(global => global.Item.Module, global => (global.Item.Name, global.Index));
        for (int number = 0; number < modules.Length; number++)
            modules[number] = from.Module(slots[number]);
        if (modules.Length == 0)
            throw from.Invalid("no module");
        var functions = new FunctionBody[from.Count()];
        int length = 0;
        for (int number = 0; number < functions.Length; number++)
        {
            FunctionCode function = from.Function(length, modules.Length);
            functions[number] = new FunctionBody(number, function);
            length += function.Length;
        }
        var numbers = new Dictionary<string, int>();
        for (int left = from.Count(); left > 0; left--)
            numbers[from.Text()] = from.Number(functions.Length - 1, "function");
        var own = new OwnCounts(functions.Length, globals.Length, modules.Length);
        if (!from.IsAtEnd)
            own = ReadRetained(from, own, functions);
        Dictionary<string, FunctionBody> prelude = numbers.ToDictionary(
            entry => entry.Key,
            entry => functions[entry.Value]
        );
        if (!from.IsAtEnd)
            throw from.Invalid("trailing bytes");
        if ((long)length * InstructionBytes != code.Length)
            throw new ImageException(
                ImageErrorKind.CodeLength,
                0,
                $"The functions have {length} instructions together, and the code has {code.Length} bytes."
            );
        foreach (ModuleCode module in modules)
            if ((uint)module.Main >= (uint)functions.Length)
                throw from.Invalid($"a module that begins with function {module.Main}");

        var verifier = new FunctionVerifier(constants, globals.Length, functions);
        int caches = 0;
        foreach (FunctionBody function in functions)
        {
            function.FirstCache = caches;
            caches += verifier.Verify(
                function,
                code.Slice(function.Code.Start * InstructionBytes, function.Code.Length * InstructionBytes)
            );
        }
        return new ImageContents(constants, globals, modules, functions, prelude, code.ToArray(), caches, own);
    }

    private static OwnCounts ReadRetained(ImageReader from, OwnCounts all, FunctionBody[] functions)
    {
        var own = new OwnCounts(
            from.Number(all.Functions, "function"),
            from.Number(all.Globals, "global"),
            from.Number(all.Modules, "module")
        );
        for (int number = own.Functions; number < functions.Length; number++)
        {
            (int version, int firstLine) = (
                from.Number(int.MaxValue, "a version"),
                from.Number(int.MaxValue, "a line")
            );
            functions[number] = new FunctionBody(
                number,
                functions[number].Code with
                {
                    Retained = new RetainedSource(version, from.Module([]) with { FirstLine = firstLine }),
                }
            );
        }
        return own;
    }
}

/// <summary>The verified parts of an image.</summary>
internal sealed record ImageContents(
    Value[] Constants,
    GlobalCode[] Globals,
    ModuleCode[] Modules,
    FunctionBody[] Functions,
    Dictionary<string, FunctionBody> Prelude,
    byte[] Code,
    int Caches,
    OwnCounts Own
);
