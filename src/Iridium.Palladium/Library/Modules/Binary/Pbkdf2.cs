using System.Buffers.Binary;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>
/// A key derivation (RFC 8018) in progress. It works in steps, because programs ask for hundreds of thousands of
/// rounds.
/// </summary>
internal sealed class Pbkdf2() : LibraryObject(Type)
{
    /// <summary>Bounds how long a derivation holds the thread before the machine can pause.</summary>
    private const int RoundsPerStep = 500;

    /// <summary>The HMAC with the password, and the same after the salt. Neither is hashed again in a round.</summary>
    private DigestState _keyed = null!,
        _salted = null!;

    private byte[]? _last;
    private byte[]? _key;
    private int _done;
    private long _rounds;
    private long _round;

    public static ClassObject Type { get; } = new("_PasswordKey", "hashlib", Classes.Object, () => new Pbkdf2());

    public static NativeFunction Continue { get; } =
        new("_continue_key", "key, /", (ref call) => call.Object<Pbkdf2>(0).Run(ref call));

    public override long Bytes => 240 + 2 * DigestState.Bytes + _key!.Length;

    public static Value Begin(ref NativeCall call)
    {
        Digest digest = HashModule.Find(call.String(0));
        if (digest.Size == 0)
            return call.ValueError($"unsupported hash type {digest.Name}");
        long rounds = call.Integer(3);
        if (rounds < 1)
            return call.ValueError("iteration value must be great than 0.");
        long size = call[4].IsNone ? digest.Size : call.Integer(4);
        if (size < 1)
            return call.ValueError("key length must be greater than 0.");
        call.Meter.Take(3 * DigestState.Bytes);
        var made = new Pbkdf2
        {
            _keyed = DigestState.Keyed(call.Meter, digest, BytesLike.Read(call[1])),
            _salted = new DigestState(digest),
            _rounds = rounds,
            _last = call.Meter.NewArray<byte>(digest.Size),
            _key = call.Meter.NewArray<byte>(size),
        };
        made._salted.CopyFrom(made._keyed);
        made._salted.Update(call.Meter, BytesLike.Read(call[2]));
        return made.Run(ref call);
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        string? name = _keyed?.Digest.Name;
        fields.Visit(ref name);
        if (fields.IsReading)
        {
            _keyed = new DigestState(Digest.All[name!]);
            _salted = new DigestState(Digest.All[name!]);
        }
        _keyed!.Visit(fields);
        _salted.Visit(fields);
        fields.Visit(ref _last);
        fields.Visit(ref _key);
        fields.Visit(ref _done);
        fields.Visit(ref _rounds);
        fields.Visit(ref _round);
    }

    private Value Run(ref NativeCall call)
    {
        var state = new DigestState(_keyed.Digest);
        Span<byte> number = stackalloc byte[4];
        for (int count = 0; count < RoundsPerStep; count++)
        {
            state.CopyFrom(_round == 0 ? _salted : _keyed);
            BinaryPrimitives.WriteInt32BigEndian(number, _done / _last!.Length + 1);
            state.Update(call.Meter, _round == 0 ? number : _last);
            state.Finish(call.Meter, _last);
            Span<byte> sum = _key.AsSpan(_done, Math.Min(_last.Length, _key!.Length - _done));
            for (int index = 0; index < sum.Length; index++)
                sum[index] ^= _last[index];
            _round++;
            if (_round < _rounds)
                continue;
            _done = _done + sum.Length;
            _round = 0;
            if (_done == _key.Length)
                return new BytesObject(_key);
        }
        return call.Call(Continue, this);
    }
}
