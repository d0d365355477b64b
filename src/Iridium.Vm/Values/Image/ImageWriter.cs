using System.Numerics;
using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>Writes the read-only section of a version 2 image.</summary>
internal sealed class ImageWriter : ByteWriter
{
    public void Constant(Value value)
    {
        ConstantKind kind = KindOf(value);
        Byte((byte)kind);
        switch (kind)
        {
            case ConstantKind.Integer:
                Signed(value.Bits);
                break;
            case ConstantKind.BigInteger:
                Bytes(((BigIntegerObject)value.Ref!).Number.ToByteArray());
                break;
            case ConstantKind.Float:
                Float(value.Float);
                break;
            case ConstantKind.Complex:
                Complex complex = ((ComplexObject)value.Ref!).Number;
                Float(complex.Real);
                Float(complex.Imaginary);
                break;
            case ConstantKind.String:
                Text((string)value.Ref!);
                break;
            case ConstantKind.Bytes:
                Bytes(((BytesObject)value.Ref!).Bytes);
                break;
            case ConstantKind.Tuple:
                ReadOnlySpan<Value> items = ((TupleObject)value.Ref!).Items;
                Number(items.Length);
                foreach (Value item in items)
                    Constant(item);
                break;
        }
    }

    public void Module(ModuleCode module)
    {
        Text(module.Name);
        Text(module.File);
        Number(module.Main);
        Number(module.IsPackage ? 1 : 0);
        Number(module.IsLibrary ? 1 : 0);
        Number(module.Source is null ? 0 : 1);
        if (module.Source is not null)
            Text(module.Source);
    }

    public void Function(FunctionCode function)
    {
        Text(function.Name);
        Text(function.QualifiedName);
        Number(function.Module);
        Number((int)function.Kind);
        Number(function.Registers);
        Number(function.PositionalOnly);
        Number(function.Positional);
        Number(function.TakesRest ? 1 : 0);
        Number(function.TakesKeywords ? 1 : 0);
        Signed(function.Documentation);
        Signed(function.Defaults);
        Number(function.Length);
        Number(function.Parameters.Length);
        foreach (string name in function.Parameters)
            Text(name);
        Bytes(function.Captures.AsSpan());
        Number(function.Variables.Length);
        foreach ((string name, byte register) in function.Variables)
        {
            Text(name);
            Number(register);
        }
        Number(function.Handlers.Length);
        foreach (HandlerRange range in function.Handlers)
        {
            Number(range.First);
            Number(range.End);
            Number(range.Handler);
            Number(range.Register);
        }
        Number(function.Positions.Length);
        CodePosition last = default;
        foreach (CodePosition position in function.Positions)
        {
            Number(position.Instruction - last.Instruction);
            Signed(position.Line - last.Line);
            Number(position.Column);
            Signed(position.EndLine - position.Line);
            Number(position.EndColumn);
            last = position;
        }
    }

    /// <summary>Writes the last section, which only a linked image has.</summary>
    public void Retained(OwnCounts own, IEnumerable<RetainedSource> functions)
    {
        Number(own.Functions);
        Number(own.Globals);
        Number(own.Modules);
        foreach (RetainedSource function in functions)
        {
            Number(function.Version);
            Number(function.Lines.FirstLine);
            Module(function.Lines);
        }
    }

    private static ConstantKind KindOf(Value value) =>
        value.Ref switch
        {
            string => ConstantKind.String,
            BigIntegerObject => ConstantKind.BigInteger,
            ComplexObject => ConstantKind.Complex,
            BytesObject => ConstantKind.Bytes,
            TupleObject => ConstantKind.Tuple,
            SingletonObject => ConstantKind.Ellipsis,
            HeapObject or null => throw new ArgumentException($"{value} cannot be a constant.", nameof(value)),
            _ when value.IsInteger => ConstantKind.Integer,
            _ when value.IsFloat => ConstantKind.Float,
            _ when value.IsBoolean => value.Bits != 0 ? ConstantKind.True : ConstantKind.False,
            _ => ConstantKind.None,
        };
}

/// <summary>The first byte of a constant in an image.</summary>
internal enum ConstantKind : byte
{
    None,
    False,
    True,
    Ellipsis,
    Integer,
    BigInteger,
    Float,
    Complex,
    String,
    Bytes,
    Tuple,
}
