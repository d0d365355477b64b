namespace Iridium.Vm.Values;

/// <summary>
/// The first byte of a value in a snapshot. From <see cref="SmallInteger"/> on it is the whole value.
/// </summary>
internal enum ObjectTag : byte
{
    Unbound,
    None,
    False,
    True,
    Integer,
    Float,

    /// <summary>The first occurrence of a string, or a reference by number to an earlier one.</summary>
    NewString,
    KnownString,

    /// <summary>A string or object from the image's constants.</summary>
    ConstantString,
    ConstantObject,

    /// <summary>A single-character string, which all programs share.</summary>
    Character,

    /// <summary>
    /// The first occurrence of an object (its type follows, and its fields come later), or a reference to an earlier
    /// one.
    /// </summary>
    NewObject,
    KnownObject,

    /// <summary>A library object, by name.</summary>
    LibraryObject,

    /// <summary>
    /// The first occurrence of one of the <see cref="LibraryStrings"/>, or of a name in the image. Its content follows.
    /// </summary>
    LibraryString,
    ImageString,

    /// <summary>A reference by number to an earlier <see cref="LibraryObject"/>.</summary>
    KnownLibraryObject,

    /// <summary>Small integers, starting at -8.</summary>
    SmallInteger = 32,
}

/// <summary>
/// The C# classes of heap objects, by number. The list is append-only because stored snapshots use the numbers.
/// </summary>
internal static class ObjectTypes
{
    public static readonly Type[] All =
    [
        typeof(InstanceObject),
        typeof(ListObject),
        typeof(DictObject),
        typeof(TupleObject),
        typeof(SetObject),
        typeof(BigIntegerObject),
        typeof(ComplexObject),
        typeof(BytesObject),
        typeof(ByteArrayObject),
        typeof(SliceObject),
        typeof(RangeObject),
        typeof(IteratorObject),
        typeof(CellObject),
        typeof(FunctionObject),
        typeof(BoundMethod),
        typeof(MethodWrapper),
        typeof(PropertyObject),
        typeof(SuperObject),
        typeof(GeneratorObject),
        typeof(ExceptionObject),
        typeof(ModuleObject),
        typeof(ClassObject),
        typeof(GrowingString),
    ];

    /// <summary>Represents every library-defined class.</summary>
    public const byte Library = 255;

    public static byte NumberOf(HeapObject item)
    {
        // Array.IndexOf would call a virtual method for each comparison.
        Type type = item.GetType();
        for (int number = 0; number < All.Length; number++)
            if (ReferenceEquals(All[number], type))
                return (byte)number;
        return Library;
    }
}
