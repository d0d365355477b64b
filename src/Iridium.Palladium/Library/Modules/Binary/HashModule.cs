using System.Security.Cryptography;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>The modules <c>hashlib</c> and <c>hmac</c>.</summary>
internal static class HashModule
{
    public static NativeModule Module { get; } = MakeHashes();

    public static NativeModule Hmac { get; } =
        new(
            "hmac",
            new MemberTable
            {
                { "new", "key, msg=None, digestmod=''", NewHmac },
                { "HMAC", "key, msg=None, digestmod=''", NewHmac },
                { "digest", "key, msg, digest", AuthenticateOnce },
                { "compare_digest", "a, b, /", Compare },
            }
        );

    [Bounded("It builds a constant table.")]
    private static NativeModule MakeHashes()
    {
        var members = new MemberTable
        {
            { "new", "name, data=, *, usedforsecurity=True", New },
            { "pbkdf2_hmac", "hash_name, password, salt, iterations, dklen=None", Pbkdf2.Begin },
            { "_continue_key", Pbkdf2.Continue },
            { "_continue_hash", HashObject.Continue },
        };
        Heap heap = Heap.Unlimited();
        // Frozen, unlike CPython's set, because all programs share it.
        var names = new SetObject(heap, isFrozen: true);
        foreach (Digest digest in Digest.All.Values)
        {
            names.TryAdd(heap, digest.Name);
            if (digest.Name != "blake2b")
            {
                members.Add(digest.Name, "string=, *, usedforsecurity=True", (ref call) =>
                    HashObject.Begin(ref call, new DigestState(digest), Content(call[0]))
                );
            }
        }
        members.Add(
            "blake2b",
            "data=, /, *, digest_size=64, key=None, salt=, person=, usedforsecurity=True",
            NewBlake2b
        );
        members.Add("algorithms_available", names);
        members.Add("algorithms_guaranteed", names);
        return new NativeModule("hashlib", members)
        {
            Types =
            {
                [HashObject.Type] = HashObject.Table,
                [HashObject.HmacType] = HashObject.Table,
                [Pbkdf2.Type] = [],
            },
        };
    }

    [Bounded("Only names of fewer than 32 characters are converted.")]
    public static Digest Find(string name) =>
        name.Length < 32
        && (
            Digest.All.TryGetValue(name.ToLowerInvariant().Replace('-', '_'), out Digest? digest)
            || Digest.All.TryGetValue(name.ToLowerInvariant().Replace("-", ""), out digest)
        )
            ? digest
            : throw ProgramErrors.Value($"unsupported hash type {name}");

    private static Value New(ref NativeCall call) =>
        HashObject.Begin(ref call, new DigestState(Find(call.String(0))), Content(call[1]));

    private static Value NewBlake2b(ref NativeCall call)
    {
        long size = call.Integer(1);
        if (size is < 1 or > 64)
            return call.ValueError("digest_size must be between 1 and 64 bytes");
        ReadOnlySpan<byte> key = call[2].IsNone ? [] : BytesLike.Read(call[2]);
        if (key.Length > 64)
            return call.ValueError("maximum key length is 64 bytes");
        byte[] salt = new byte[32];
        if (call.Has(3) && !BytesLike.Read(call[3]).TryCopyTo(salt.AsSpan(..16)))
            return call.ValueError("maximum salt length is 16 bytes");
        if (call.Has(4) && !BytesLike.Read(call[4]).TryCopyTo(salt.AsSpan(16..)))
            return call.ValueError("maximum person length is 16 bytes");
        DigestState state = Blake2b.Begin(call.Meter, (int)size, key, salt);
        return HashObject.Begin(ref call, state, Content(call[0]), (int)size);
    }

    /// <summary>None usually means a missing field and must not be hashed as if it were empty.</summary>
    private static Value Content(Value given) =>
        given.IsNone ? throw ProgramErrors.Type("object supporting the buffer API required")
        : given.IsBound ? given
        : Value.None;

    /// <summary>Reads a hash function given by name or by its constructor.</summary>
    private static Digest ReadDigest(Value value) =>
        PlainData.Unwrap(value).Ref switch
        {
            string { Length: > 0 } name => Find(name),
            NativeFunction function => Find(function.Name),
            _ => throw ProgramErrors.Type("Missing required argument 'digestmod'."),
        };

    private static DigestState BeginHmac(ref NativeCall call)
    {
        if (!BytesLike.Is(call[0]))
            throw ProgramErrors.Type($"key: expected bytes or bytearray, but got '{call[0].TypeName}'");
        return DigestState.Keyed(call.Meter, ReadDigest(call[2]), BytesLike.Read(call[0]));
    }

    private static Value NewHmac(ref NativeCall call) =>
        IsUserConstructor(call[2])
            ? WithDigestName(ref call)
            : HashObject.Begin(ref call, BeginHmac(ref call), call[1]);

    private static bool IsUserConstructor(Value digest) => digest.Ref is FunctionObject or BoundMethod;

    /// <summary>Retries a call with the name of the hash function that the program's constructor returns.</summary>
    private static Value WithDigestName(ref NativeCall call) =>
        call.Defer("with_digest_name", call.Function!, call[0], call[1], call[2]);

    private static Value AuthenticateOnce(ref NativeCall call)
    {
        ReadOnlySpan<byte> message = BytesLike.Read(call[1]);
        if (IsUserConstructor(call[2]))
            return WithDigestName(ref call);
        DigestState state = BeginHmac(ref call);
        state.Update(call.Meter, message);
        byte[] result = call.Meter.NewArray<byte>(state.Digest.Size);
        state.Finish(call.Meter, result);
        return new BytesObject(result);
    }

    /// <summary>Compares in constant time.</summary>
    private static Value Compare(ref NativeCall call)
    {
        (Value left, Value right) = (PlainData.Unwrap(call[0]), PlainData.Unwrap(call[1]));
        if (left.Ref is string a && right.Ref is string b)
        {
            call.Work(((long)a.Length + b.Length) / 8);
            if (!System.Text.Ascii.IsValid(a) || !System.Text.Ascii.IsValid(b))
                return call.TypeError("comparing strings with non-ASCII characters is not supported");
            return CryptographicOperations.FixedTimeEquals(call.Meter.CopyLatin1(a), call.Meter.CopyLatin1(b));
        }
        if (!BytesLike.CanRead(left) && !BytesLike.CanRead(right))
            throw ProgramErrors.Type(
                "unsupported operand types(s) or combination of types: " + $"'{left.TypeName}' and '{right.TypeName}'"
            );
        call.Work(BytesLike.Read(left).Length / 4);
        return CryptographicOperations.FixedTimeEquals(BytesLike.Read(left), BytesLike.Read(right));
    }
}
