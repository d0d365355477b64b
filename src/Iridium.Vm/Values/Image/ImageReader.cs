using System.Collections.Immutable;
using System.Numerics;
using System.Runtime.InteropServices;
using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>Reads the output of <see cref="ImageWriter"/> from untrusted bytes.</summary>
internal sealed class ImageReader(ReadOnlyMemory<byte> bytes) : ByteReader(bytes)
{
    /// <summary>The maximum nesting of tuple constants.</summary>
    private const int MaxDepth = 100;

    /// <summary>The names in functions. Most of them, such as <c>self</c>, occur many times.</summary>
    private readonly HashSet<string> _names = [];

    private int _itemsLeft = bytes.Length;

    /// <summary>For a <see cref="CodeUnit"/>, chooses the object for each string; otherwise null.</summary>
    public Func<string, string>? InternForUnit { get; init; }

    /// <summary>Reads a name or a string constant.</summary>
    public new string Text() => InternForUnit is null ? base.Text() : InternForUnit(base.Text());

    /// <summary>Reads a constant. Unless it is a unit's, it is shared by all machines that run the image.</summary>
    public Value Constant(int depth = 0)
    {
        if (depth > MaxDepth)
            throw Invalid("tuples that are nested too deeply");
        Value constant = (ConstantKind)Byte() switch
        {
            ConstantKind.None => Value.None,
            ConstantKind.False => false,
            ConstantKind.True => true,
            ConstantKind.Ellipsis => SingletonObject.Ellipsis,
            ConstantKind.Integer => Signed(),
            ConstantKind.BigInteger => Value.Of(new BigInteger(Bytes())),
            ConstantKind.Float => Float(),
            ConstantKind.Complex => new ComplexObject(new Complex(Float(), Float())),
            ConstantKind.String => Text(),
            ConstantKind.Bytes => new BytesObject(Bytes().ToArray()),
            ConstantKind.Tuple => new TupleObject(Constants(depth)),
            var kind => throw Invalid($"a constant of unknown kind {(byte)kind}"),
        };
        if (constant.Ref is HeapObject item && InternForUnit is null)
            item.Mark = HeapObject.Shared;
        return constant;
    }

    /// <param name="globals">The names and slots of this module's variables.</param>
    public ModuleCode Module(IEnumerable<(string Name, int Slot)> globals) =>
        new(Text(), Text(), (int)Number(), null)
        {
            IsPackage = Number(1, "the flag") == 1,
            IsLibrary = Number(1, "the flag") == 1,
            Source = Number(1, "the flag") == 1 ? base.Text() : null,
            Globals = [.. globals],
        };

    /// <param name="start">The function's first instruction.</param>
    /// <param name="modules">The number of modules.</param>
    public FunctionCode Function(int start, int modules)
    {
        var function = new FunctionCode
        {
            Name = Name(),
            QualifiedName = Name(),
            Module = Number(modules - 1, "module"),
            Kind = (FunctionKind)Number(15, "the kind of a function"),
            Registers = Number(255, "the number of registers"),
            PositionalOnly = Number(255, "the number of parameters"),
            Positional = Number(255, "the number of parameters"),
            TakesRest = Number(1, "the flag") == 1,
            TakesKeywords = Number(1, "the flag") == 1,
            Documentation = (int)Signed(),
            Defaults = (int)Signed(),
            Start = start,
            Length = Number(int.MaxValue - start, "the length of a function"),
            Parameters = Many(from => from.Name()),
            Captures = [.. Bytes()],
            Variables = Many(from => (from.Name(), (byte)from.Number(254, "register"))),
            Handlers = Many(from => new HandlerRange(
                (int)from.Number(),
                (int)from.Number(),
                (int)from.Number(),
                (byte)from.Number(254, "register")
            )),
            EncodedPositions = SkipPositions(),
        };
        return function.Captures.Length <= 255 ? function : throw Invalid("a function with more cells than registers");
    }

    /// <summary>Reads <see cref="FunctionCode.EncodedPositions"/>.</summary>
    public ImmutableArray<CodePosition> Positions()
    {
        var positions = ImmutableArray.CreateBuilder<CodePosition>(Count());
        CodePosition last = default;
        while (positions.Count < positions.Capacity)
        {
            int line = last.Line;
            last = new CodePosition(
                last.Instruction + (int)Number(),
                line += (int)Signed(),
                (int)Number(),
                line + (int)Signed(),
                (int)Number()
            );
            positions.Add(last);
        }
        return positions.MoveToImmutable();
    }

    /// <returns>The bytes, of which <see cref="Positions"/> can then reject none.</returns>
    private byte[] SkipPositions()
    {
        const long NumbersOfPosition = 5;
        int start = Position;
        for (long left = NumbersOfPosition * Count(); left > 0; left--)
            Number();
        return All[start..Position].ToArray();
    }

    private string Name() => InternForUnit is null ? TextAmong(_names) : Text();

    private ImmutableArray<T> Many<T>(Func<ImageReader, T> read)
    {
        int count = Count();
        T[] items = count == 0 ? [] : new T[count];
        for (int index = 0; index < count; index++)
            items[index] = read(this);
        return ImmutableCollectionsMarshal.AsImmutableArray(items);
    }

    private Value[] Constants(int depth)
    {
        // Nested tuples could each claim all remaining bytes.
        int count = Count();
        _itemsLeft -= count;
        if (_itemsLeft < 0)
            throw Invalid("more items than bytes");
        var items = new Value[count];
        foreach (ref Value item in items.AsSpan())
            item = Constant(depth + 1);
        return items;
    }
}
