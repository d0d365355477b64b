using System.Security.Cryptography;
using System.Text;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>
/// The result of <c>hashlib.sha256()</c> and <c>hmac.new()</c>. It buffers its input until a digest is requested,
/// because the state of a .NET hash cannot be stored in a snapshot.
/// </summary>
internal sealed class HashObject : LibraryObject
{
    private string? _name;
    private int _size;
    private byte[]? _key;
    private byte[]? _salt;
    private byte[]? _data = [];
    private int _count;

    private HashObject(ClassObject type)
        : base(type)
    {
    }

    public static ClassObject Type { get; } = new("HASH", "_hashlib", Classes.Object, () => new HashObject(Type!));

    public static ClassObject HmacType { get; } = new("HMAC", "hmac", Classes.Object, () => new HashObject(HmacType!));

    public static MemberTable Table { get; } = new()
    {
        { "update", "self, data, /", Update },
        { "digest", "self, length=None", (ref NativeCall call) => new BytesObject(Finish(ref call)) },
        { "hexdigest", "self, length=None", (ref NativeCall call) =>
            call.NewString(Convert.ToHexStringLower(Finish(ref call))) },
        { "copy", "self, /", Copy },
        { "name", (ref NativeCall call) => (Self(ref call).Class == HmacType ? "hmac-" : "") + Self(ref call)._name },
        { "digest_size", (ref NativeCall call) => Self(ref call)._size },
        { "block_size", (ref NativeCall call) => Self(ref call).Digest.BlockSize },
    };

    private Digest Digest => Digest.All[_name!];

    public override long Bytes => 120 + _data!.Length + (_key?.Length ?? 0L);

    /// <param name="salt">
    /// The BLAKE2 salt. BLAKE2 has its own keying, and for other functions a key selects HMAC.
    /// </param>
    public static HashObject Begin(ref NativeCall call, Digest digest, Value data, byte[]? key = null, int size = -1, byte[]? salt = null)
    {
        var made = new HashObject(key is null || salt is not null ? Type : HmacType)
        {
            _name = digest.Name, _size = size < 0 ? digest.Size : size, _key = key, _salt = salt,
        };
        call.Meter.Take(made.Bytes);
        if (data.IsBound && !data.IsNone) made.Add(ref call, data);
        return made;
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _name);
        fields.Visit(ref _size);
        fields.Visit(ref _key);
        fields.Visit(ref _data);
        fields.Visit(ref _count);
        if (fields.SnapshotFormat >= 5) fields.Visit(ref _salt);
    }

    private static HashObject Self(ref NativeCall call) => call.Object<HashObject>(0);

    private static Value Update(ref NativeCall call)
    {
        Self(ref call).Add(ref call, call[1]);
        return Value.None;
    }

    private void Add(ref NativeCall call, Value data)
    {
        if (PlainData.Unwrap(data).Ref is string) throw ProgramErrors.Type("Strings must be encoded before hashing");
        if (!BytesLike.CanRead(data)) throw ProgramErrors.Type("object supporting the buffer API required");
        ReadOnlySpan<byte> bytes = BytesLike.Read(data);
        call.Work(1 + bytes.Length / 32);
        if (_count + bytes.Length > _data!.Length)
        {
            int length = (int)Math.Min(Math.Max((long)_count + bytes.Length, 2L * _count), Array.MaxLength);
            if (length < _count + (long)bytes.Length || !call.Memory(length)) throw ProgramErrors.Memory();
            Array.Resize(ref _data, length);
        }
        bytes.CopyTo(_data.AsSpan(_count));
        _count += bytes.Length;
    }

    private static byte[] Finish(ref NativeCall call)
    {
        HashObject self = Self(ref call);
        Digest digest = self.Digest;
        int size = digest.Size > 0 ? self._size : (int)Math.Clamp(call.Integer(1), 0, int.MaxValue / 4);
        call.Work(20 + (self._count + (long)size + (self._key?.Length ?? 0)) / 4);
        if (!call.Memory(2L * self._count + 3L * size)) throw ProgramErrors.Memory();
        byte[] data = self._data!.AsSpan(0, self._count).ToArray();
        if (self.Class == HmacType) return digest.Authenticate(self._key!, data);
        return digest.Name == "blake2b" ? Blake2b.HashData(data, self._key, size, self._salt) : digest.Hash(data, size);
    }

    private static Value Copy(ref NativeCall call)
    {
        HashObject self = Self(ref call);
        if (!call.Memory(self._data!.Length)) return call.MemoryError();
        return new HashObject(self.Class)
        {
            _name = self._name, _size = self._size, _key = self._key, _salt = self._salt, _data = [.. self._data], _count = self._count,
        };
    }
}
