using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Vm.Linking;

/// <summary>
/// Where the functions, globals and modules of one image are in another. An entry is -1 if the other image lacks it.
/// </summary>
internal sealed record Relocation(ProgramCode From, VerifiedImage Image, int[] Functions, int[] Globals, int[] Modules)
{
    private Dictionary<string, HeapObject>? _objects;

    public ProgramCode To => Image.Values!;

    /// <summary>
    /// Returns the target's string that equals a string of the source, or else the argument. The result therefore
    /// belongs to the target whether or not the two images share their prelude.
    /// </summary>
    public string Relocate(string text) => From.NumberOf(text) == -1 ? text : To.FindString(text) ?? text;

    /// <summary>Returns the target's constant that equals a constant object of the source, or null.</summary>
    public HeapObject? FindConstant(HeapObject item) =>
        (_objects ??= To.ConstantObjects.DistinctBy(KeyOf).ToDictionary(KeyOf)).GetValueOrDefault(KeyOf(item));

    private static string KeyOf(HeapObject constant)
    {
        var to = new ImageWriter();
        to.Constant(constant);
        return Convert.ToBase64String(to.Written);
    }
}
