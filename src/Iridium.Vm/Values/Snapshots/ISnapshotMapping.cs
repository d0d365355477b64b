using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>
/// Translates what a snapshot refers to while it is written, so that a machine of another image can restore it.
/// </summary>
internal interface ISnapshotMapping
{
    /// <summary>Returns the object to write in place of one, which can be the object itself.</summary>
    HeapObject Replace(HeapObject item);

    /// <summary>Returns the string to write in place of one, which can be the string itself.</summary>
    string Replace(string text);

    /// <summary>Checks that an object which is written fits the replacement of its class.</summary>
    /// <exception cref="ImageException">The layouts differ.</exception>
    void CheckLayout(HeapObject item);

    /// <summary>Returns the number of a function in the other image.</summary>
    int NumberOf(FunctionBody function);

    /// <summary>Returns the function that a number in an exception's traceback stands for.</summary>
    FunctionBody FunctionInTraceback(HeapObject exception, int number);
}
