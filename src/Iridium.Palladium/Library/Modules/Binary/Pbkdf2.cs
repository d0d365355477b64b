using System.Buffers.Binary;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>
/// <c>pbkdf2_hmac</c> (RFC 8018). It can run hundreds of thousands of rounds, so it periodically yields to the machine.
/// </summary>
internal sealed class Pbkdf2 : LibraryObject
{
    private const int RoundsAtOnce = 2000;

    private string? _name;
    private byte[]? _password;
    private byte[]? _salt;
    private byte[]? _last;
    private byte[]? _sum;
    private byte[]? _key;
    private int _done;
    private long _rounds;
    private long _round;

    private Pbkdf2()
        : base(Type)
    {
    }

    public static ClassObject Type { get; } = new("_PasswordKey", "hashlib", Classes.Object, () => new Pbkdf2());

    public static NativeFunction Continue { get; } =
        new("_continue_key", "key, /", (ref NativeCall call) => call.Object<Pbkdf2>(0).Run(ref call));

    public static Value Begin(ref NativeCall call)
    {
        Digest digest = HashModule.Find(call.String(0));
        long rounds = call.Integer(3);
        if (rounds < 1) return call.Raise(ErrorKind.ValueError, "iteration value must be great than 0.");
        long size = call[4].IsNone ? digest.Size : call.Integer(4);
        if (size < 1) return call.Raise(ErrorKind.ValueError, "key length must be greater than 0.");
        if (size > 1 << 20 || !call.Memory(size)) return call.MemoryError();
        return new Pbkdf2
        {
            _name = digest.Name, _password = BytesLike.Read(call[1]).ToArray(),
                _salt = BytesLike.Read(call[2]).ToArray(),
            _rounds = rounds, _key = new byte[size],
        }.Run(ref call);
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _name);
        fields.Visit(ref _password);
        fields.Visit(ref _salt);
        fields.Visit(ref _last);
        fields.Visit(ref _sum);
        fields.Visit(ref _key);
        fields.Visit(ref _done);
        fields.Visit(ref _rounds);
        fields.Visit(ref _round);
    }

    private Value Run(ref NativeCall call)
    {
        Digest digest = Digest.All[_name!];
        call.Work(RoundsAtOnce * 20);
        for (int count = 0; count < RoundsAtOnce; count++)
        {
            if (_last is null)
            {
                byte[] message = [.. _salt!, 0, 0, 0, 0];
                BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(message.Length - 4), _done / digest.Size + 1);
                _last = digest.Authenticate(_password!, message);
                _sum = [.. _last];
                _round = 1;
            }
            else if (_round < _rounds)
            {
                _last = digest.Authenticate(_password!, _last);
                for (int index = 0; index < _sum!.Length; index++) _sum[index] ^= _last[index];
                _round++;
            }
            if (_round < _rounds) continue;
            int length = Math.Min(_sum!.Length, _key!.Length - _done);
            _sum.AsSpan(0, length).CopyTo(_key.AsSpan(_done));
            _done += length;
            _last = null;
            if (_done == _key.Length) return new BytesObject(_key);
        }
        return call.Call(Continue, this);
    }
}
