using System.Globalization;
using System.Text;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium;

/// <summary>Disassembles a Python program, interleaved with its source lines and excluding library code.</summary>
internal static class PythonListing
{
    /// <summary>Returns the listing.</summary>
    /// <param name="marked">The address of the next instruction.</param>
    /// <param name="breakpoints">The addresses to mark with a star.</param>
    /// <returns>Null if the image was not compiled from Python.</returns>
    public static string? Of(VerifiedImage image, int? marked = null, IReadOnlyCollection<int>? breakpoints = null)
    {
        if (image.Values is null)
            return null;
        var text = new StringBuilder();
        ValueMachine reader = new PythonMachine(image).Values;
        foreach ((ModuleCode module, FunctionBody function) in Functions(image))
        {
            text.Append(CultureInfo.InvariantCulture, $"{module.File}: {function.Code.QualifiedName}\n");
            int shown = 0;
            foreach ((int address, _, int line) in Lines(image, module, function))
            {
                if (line != shown)
                    text.Append(CultureInfo.InvariantCulture, $"{line, 5} | {module.LineOf(line)}\n");
                shown = line;
                text.Append(address == marked ? "=>" : "  ").Append(breakpoints?.Contains(address) == true ? '*' : ' ');
                text.Append(
                    CultureInfo.InvariantCulture,
                    $"{address, 11}  {Annotated(image, reader, function.Code, address)}\n"
                );
            }
        }
        return text.ToString();
    }

    /// <summary>Returns the source line of each instruction.</summary>
    public static IEnumerable<SourceLine> Lines(VerifiedImage image) =>
        Functions(image).SelectMany(one => Lines(image, one.Module, one.Function)).Where(line => line.Line > 0);

    /// <summary>Returns the name and start address of each function, such as <c>Shop.total</c>.</summary>
    public static IEnumerable<(string Name, int Address)> Labels(VerifiedImage image) =>
        Functions(image).Select(one => (one.Function.Code.QualifiedName, image.AddressOf(one.Function.Code.Start)));

    /// <summary>Returns whether any function of the image has an <c>import</c> of a module.</summary>
    internal static bool Imports(VerifiedImage image, string module) =>
        image.Values is { } code
        && code.Functions.SelectMany(EncodedInstruction.AllOf)
            .Any(one => one.Opcode == Opcode.Import && code.Constants[one.D].String == module);

    /// <summary>Formats an instruction, with a comment that explains its numeric operand.</summary>
    private static string Annotated(VerifiedImage image, ValueMachine reader, FunctionCode function, int address)
    {
        ReadOnlySpan<byte> bytes = image.CodeBytes.AsSpan(address - image.CodeStart);
        Operand last = InstructionSet.Get((Opcode)bytes[0]).Form.Operands[^1];
        int number = (int)last.Read(bytes);
        string? meaning = last.Kind switch
        {
            OperandKind.Constant when number >= 0 => ValuePreview.Of(reader, reader.Constants[number]),
            OperandKind.Global => reader.Program.Globals[number].Name,
            OperandKind.Function => reader.Program.Functions[number].Code.QualifiedName,
            OperandKind.Instruction => $"to {image.AddressOf(function.Start + number)}",
            _ => null,
        };
        string instruction = Disassembler.ToText(image, address);
        return meaning is null ? instruction : $"{instruction, -28}; {meaning}";
    }

    private static IEnumerable<(ModuleCode Module, FunctionBody Function)> Functions(VerifiedImage image) =>
        from function in image.Values?.Functions ?? []
        let module = function.Program.SourceOf(function.Code)
        where !module.IsLibrary
        select (module, function);

    private static IEnumerable<SourceLine> Lines(VerifiedImage image, ModuleCode module, FunctionBody function) =>
        from index in Enumerable.Range(0, function.Code.Length)
        select new SourceLine(
            image.AddressOf(function.Code.Start + index),
            module.File,
            function.PositionOf(index).Line
        );

    /// <summary>Whether an image has a module that is not part of the library.</summary>
    internal static bool HasOwnModule(VerifiedImage image, string module) =>
        image.Values is { } code
        && code.ModulesByName.TryGetValue(module, out int number)
        && number > 0
        && !code.Modules[number].IsLibrary;
}
