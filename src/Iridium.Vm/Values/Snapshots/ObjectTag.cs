namespace Iridium.Vm.Values;

/// <summary>The first byte of a value in a snapshot. From <see cref="SmallInteger"/> on it is the whole value.</summary>
internal enum ObjectTag : byte
{
    Unbound, None, False, True, Integer, Float,

    /// <summary>A text that comes for the first time; a number follows for one that was there before.</summary>
    NewString, KnownString,

    /// <summary>A text or another object of the image's constants.</summary>
    ConstantString, ConstantObject,

    /// <summary>A text of one character, which all programs share.</summary>
    Character,

    /// <summary>An object that comes for the first time: its type follows now, its fields when it is its turn.</summary>
    NewObject, KnownObject,

    /// <summary>An object of the library, by its name.</summary>
    LibraryObject,

    /// <summary>Integers from -8 on.</summary>
    SmallInteger = 32,
}

/// <summary>The classes that hold the program's objects, by number. New ones come at the end: stored programs know them.</summary>
internal static class ObjectTypes
{
    public static readonly Type[] All =
    [
        typeof(InstanceObject), typeof(ListObject), typeof(DictObject), typeof(TupleObject), typeof(SetObject),
        typeof(BigIntegerObject), typeof(ComplexObject), typeof(BytesObject), typeof(ByteArrayObject), typeof(SliceObject),
        typeof(RangeObject), typeof(IteratorObject), typeof(CellObject), typeof(FunctionObject), typeof(BoundMethod),
        typeof(MethodWrapper), typeof(PropertyObject), typeof(SuperObject), typeof(GeneratorObject), typeof(ExceptionObject),
        typeof(ModuleObject), typeof(ClassObject),
    ];

    /// <summary>Stands for all of the library's own.</summary>
    public const byte Library = 255;

    public static byte NumberOf(HeapObject item) =>
        item is Values.LibraryObject ? Library : (byte)Array.IndexOf(All, item.GetType());
}
