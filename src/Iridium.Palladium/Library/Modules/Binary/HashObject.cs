using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>A hash of <c>hashlib</c>, or an HMAC.</summary>
internal sealed class HashObject(ClassObject type, DigestState? state, int size) : LibraryObject(type)
{
    /// <summary>Longer input is hashed in steps, so that a slice can end in between.</summary>
    private const int BytesAtOnce = 1 << 18;

    private DigestState _state = state!;
    private int _size = size;

    public static ClassObject Type { get; } =
        new("HASH", "_hashlib", Classes.Object, () => new HashObject(Type!, null, 0));

    public static ClassObject HmacType { get; } =
        new("HMAC", "hmac", Classes.Object, () => new HashObject(HmacType!, null, 0));

    public static NativeFunction Continue { get; } =
        new("_continue_hash", "hash, data, offset, result, /", (ref call) =>
            Self(ref call).Add(ref call, call[1], call.Integer(2), call[3])
        );

    public static MemberTable Table { get; } =
        new()
        {
            { "update", "self, data, /", (ref call) => Self(ref call).Add(ref call, call[1], 0, Value.None) },
            { "digest", "self, length=None", (ref call) => new BytesObject(Finish(ref call)) },
            { "hexdigest", "self, length=None", Hexadecimal },
            { "copy", "self, /", Copy },
            {
                "name",
                (ref call) => (Self(ref call).Class == HmacType ? "hmac-" : "") + Self(ref call)._state.Digest.Name
            },
            { "digest_size", (ref call) => Self(ref call)._size },
            { "block_size", (ref call) => Self(ref call)._state.Digest.BlockSize },
        };

    public override long Bytes => 64 + DigestState.Bytes;

    /// <param name="data">The first input, or None.</param>
    public static Value Begin(ref NativeCall call, DigestState state, Value data, int? size = null)
    {
        var made = new HashObject(state.IsKeyed ? HmacType : Type, state, size ?? state.Digest.Size);
        call.Meter.Take(made.Bytes);
        return data.IsBound && !data.IsNone ? made.Add(ref call, data, 0, made) : made;
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        string? name = _state?.Digest.Name;
        fields.Visit(ref name);
        fields.Visit(ref _size);
        if (fields.IsReading)
            _state = new DigestState(Digest.All[name!]);
        _state!.Visit(fields);
    }

    private static HashObject Self(ref NativeCall call) => call.Object<HashObject>(0);

    private Value Add(ref NativeCall call, Value data, long offset, Value result)
    {
        if (PlainData.Unwrap(data).Ref is string)
            throw ProgramErrors.Type("Strings must be encoded before hashing");
        if (!BytesLike.CanRead(data))
            throw ProgramErrors.Type("object supporting the buffer API required");
        ReadOnlySpan<byte> rest = BytesLike.Read(data);
        rest = rest[(int)Math.Clamp(offset, 0, rest.Length)..];
        _state.Update(call.Meter, rest[..Math.Min(rest.Length, BytesAtOnce)]);
        return rest.Length <= BytesAtOnce ? result : call.Call(Continue, this, data, offset + BytesAtOnce, result);
    }

    private static byte[] Finish(ref NativeCall call)
    {
        HashObject self = Self(ref call);
        byte[] result = call.Meter.NewArray<byte>(
            self._size > 0 || self._state.IsKeyed ? self._size : Math.Max(0, call.Integer(1))
        );
        self._state.Finish(call.Meter, result);
        return result;
    }

    private static Value Hexadecimal(ref NativeCall call)
    {
        byte[] bytes = Finish(ref call);
        return call.Meter.NewString(2L * bytes.Length, bytes, WriteDigits);

        static void WriteDigits(Span<char> text, byte[] bytes) => Convert.TryToHexStringLower(bytes, text, out _);
    }

    private static Value Copy(ref NativeCall call)
    {
        HashObject self = Self(ref call);
        var state = new DigestState(self._state.Digest);
        state.CopyFrom(self._state);
        return Begin(ref call, state, Value.None, self._size);
    }
}
