using System.Numerics;
using System.Text;
using Iridium.Palladium.Library.Arithmetic;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Randomness;

/// <summary>A random number generator. If it has no seed, it requests one from the host on first use.</summary>
internal sealed class RandomObject() : LibraryObject(Type)
{
    private readonly MersenneTwister _twister = new();
    private bool _isSeeded;

    /// <summary>Normal variates are generated in pairs. This is the second one, or NaN.</summary>
    private double _second = double.NaN;

    public static ClassObject Type { get; } = new("Random", "_random", Classes.Object, () => new RandomObject());

    public MersenneTwister Twister => _twister;

    public bool IsSeeded => _isSeeded;

    public override long Bytes => 2700;

    public override void VisitFields(IFieldVisitor fields)
    {
        if (fields.CountsOnly)
            return;
        uint[] state = [.. _twister.State];
        int index = _twister.Index;
        fields.VisitNumbers(ref state);
        fields.Visit(ref index);
        fields.Visit(ref _isSeeded);
        fields.Visit(ref _second);
        _twister.Restore(state, index);
    }

    /// <exception cref="ProgramError">The value cannot be used as a seed.</exception>
    public void Seed(Meter meter, Value seed)
    {
        Value plain = PlainData.Unwrap(seed);
        BigInteger number = plain.Ref switch
        {
            string text => Extend(meter, ToUtf8(meter, text)),
            BytesObject or ByteArrayObject => Extend(meter, PlainData.Bytes(plain)),
            _ when plain.IsFloat => (ulong)PlainData.HashFloat(plain.Float),
            _ when PlainData.IsNumber(plain) => BigInteger.Abs(PlainData.Integer(plain)),
            _ => throw ProgramErrors.Type(
                "The only supported seed types are:\nNone, int, float, str, bytes, and bytearray."
            ),
        };
        _twister.Seed(meter, number);
        _isSeeded = true;
        _second = double.NaN;
    }

    public double NextNormal(double mean, double deviation)
    {
        double number = _second;
        _second = double.NaN;
        if (double.IsNaN(number))
        {
            double angle = _twister.NextFloat() * Math.Tau;
            double length = Math.Sqrt(-2.0 * Exponentials.Log(1.0 - _twister.NextFloat()));
            number = Trigonometry.Cos(angle) * length;
            _second = Trigonometry.Sin(angle) * length;
        }
        return mean + number * deviation;
    }

    public TupleObject GetState(Meter meter)
    {
        meter.Take(TupleObject.BytesFor(MersenneTwister.Words));
        var words = new Value[MersenneTwister.Words + 1];
        for (int index = 0; index < MersenneTwister.Words; index++)
            words[index] = (long)_twister.State[index];
        words[^1] = _twister.Index;
        return new TupleObject(3, new TupleObject(words), double.IsNaN(_second) ? Value.None : _second);
    }

    /// <exception cref="ProgramError">The state is invalid.</exception>
    [Bounded("It checks the length of the state before it reads it.")]
    public void SetState(Value value)
    {
        if (value.Ref is not TupleObject { Count: 3 } state || state[1].Ref is not TupleObject words)
            throw ProgramErrors.Value("state vector is the wrong size");
        if (words.Count != MersenneTwister.Words + 1 || !((Value[])[.. words.Items]).All(word => word.IsInteger))
            throw ProgramErrors.Value("state vector is the wrong size");
        uint[] numbers = Array.ConvertAll((Value[])[.. words.Items[..^1]], word => (uint)word.Bits);
        _twister.Restore(numbers, (int)Math.Clamp(words[MersenneTwister.Words].Bits, 0, MersenneTwister.Words));
        _second = state[2].IsFloat ? state[2].Float : double.NaN;
        _isSeeded = true;
    }

    private static byte[] ToUtf8(Meter meter, string text)
    {
        byte[] bytes = meter.Scratch<byte>(Encoding.UTF8.GetByteCount(text));
        Encoding.UTF8.GetBytes(text, bytes);
        return bytes;
    }

    /// <summary>Extends a string seed so that all its bits matter and short seeds are well mixed.</summary>
    private static BigInteger Extend(Meter meter, ReadOnlySpan<byte> seed)
    {
        meter.TakeScratch(2L * seed.Length);
        return new([.. seed, .. Hashes.Instance.Sha512(seed)], isUnsigned: true, isBigEndian: true);
    }
}
