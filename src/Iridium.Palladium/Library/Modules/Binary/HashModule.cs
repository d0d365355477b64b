using System.Security.Cryptography;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>The modules <c>hashlib</c> and <c>hmac</c>.</summary>
internal static class HashModule
{
    public static NativeModule Module { get; } = MakeHashes();

    public static NativeModule Hmac { get; } = new("hmac", new MemberTable
    {
        { "new", "key, msg=None, digestmod=''", NewHmac },
        { "HMAC", "key, msg=None, digestmod=''", NewHmac },
        { "digest", "key, msg, digest", AuthenticateOnce },
        { "compare_digest", "a, b, /", Compare },
    });

    private static NativeModule MakeHashes()
    {
        var members = new MemberTable
        {
            { "new", "name, data=, *, usedforsecurity=True", New },
            { "pbkdf2_hmac", "hash_name, password, salt, iterations, dklen=None", Pbkdf2.Begin },
            { "_continue_key", Pbkdf2.Continue },
        };
        Meter meter = Meter.Unlimited();
        // Frozen, unlike CPython's set, because all programs share it.
        var names = new SetObject(meter, isFrozen: true);
        foreach (Digest digest in Digest.All.Values)
        {
            names.TryAdd(meter, digest.Name);
            if (digest.Name != "blake2b")
            {
                members.Add(digest.Name, "string=, *, usedforsecurity=True", (ref NativeCall call) =>
                    HashObject.Begin(ref call, digest, Content(call[0])));
            }
        }
        members.Add("blake2b", "data=, /, *, digest_size=64, key=None, salt=, person=, usedforsecurity=True", (ref NativeCall call) =>
        {
            long size = call.Integer(1);
            if (size is < 1 or > 64)
                return call.Raise(ErrorKind.ValueError, "digest_size must be between 1 and 64 bytes");
            byte[]? key = call[2].IsNone ? null : BytesLike.Read(call[2]).ToArray();
            if (key?.Length > 64) return call.Raise(ErrorKind.ValueError, "maximum key length is 64 bytes");
            byte[] salt = new byte[32];
            if (call.Has(3) && !BytesLike.Read(call[3]).TryCopyTo(salt.AsSpan(..16)))
                return call.Raise(ErrorKind.ValueError, "maximum salt length is 16 bytes");
            if (call.Has(4) && !BytesLike.Read(call[4]).TryCopyTo(salt.AsSpan(16..)))
                return call.Raise(ErrorKind.ValueError, "maximum person length is 16 bytes");
            return HashObject.Begin(ref call, Digest.All["blake2b"], Content(call[0]), key, (int)size, salt);
        });
        members.Add("algorithms_available", names);
        members.Add("algorithms_guaranteed", names);
        return new NativeModule("hashlib", members)
        {
            Types = new Dictionary<ClassObject, MemberTable>
            {
                [HashObject.Type] = HashObject.Table,
                [HashObject.HmacType] = HashObject.Table,
                [Pbkdf2.Type] = [],
            },
        };
    }

    public static Digest Find(string name) =>
        Digest.All.TryGetValue(name.ToLowerInvariant().Replace('-', '_'), out Digest? digest)
        || Digest.All.TryGetValue(name.ToLowerInvariant().Replace("-", ""), out digest)
        ? digest : throw ProgramErrors.Value($"unsupported hash type {name}");

    private static Value New(ref NativeCall call) => HashObject.Begin(ref call, Find(call.String(0)), Content(call[1]));

    /// <summary>None usually means a missing field and must not be hashed as if it were empty.</summary>
    private static Value Content(Value given) =>
        given.IsNone ? throw ProgramErrors.Type("object supporting the buffer API required") : given.IsBound ? given : Value.None;

    /// <summary>Reads a hash function given by name or by its constructor.</summary>
    private static Digest ReadDigest(Value value) => PlainData.Unwrap(value).Ref switch
    {
        "" => throw ProgramErrors.Type("Missing required argument 'digestmod'."),
        string name => Find(name),
        NativeFunction function => Find(function.Name),
        _ => throw ProgramErrors.Type("Missing required argument 'digestmod'."),
    };

    private static byte[] ReadKey(ref NativeCall call)
    {
        if (!BytesLike.Is(call[0]))
            throw ProgramErrors.Type($"key: expected bytes or bytearray, but got '{Classes.Of(call[0]).FullName}'");
        call.Work(BytesLike.Read(call[0]).Length / 4);
        return BytesLike.Read(call[0]).ToArray();
    }

    private static Value NewHmac(ref NativeCall call)
    {
        byte[] key = ReadKey(ref call);
        return HashObject.Begin(ref call, ReadDigest(call[2]), call[1], key);
    }

    private static Value AuthenticateOnce(ref NativeCall call)
    {
        byte[] message = BytesLike.Read(call[1]).ToArray();
        call.Work(30 + message.Length / 4);
        return new BytesObject(ReadDigest(call[2]).Authenticate(ReadKey(ref call), message));
    }

    /// <summary>Compares in constant time.</summary>
    private static Value Compare(ref NativeCall call)
    {
        (Value left, Value right) = (PlainData.Unwrap(call[0]), PlainData.Unwrap(call[1]));
        if (left.Ref is string a && right.Ref is string b)
        {
            call.Work(((long)a.Length + b.Length) / 8);
            if (!System.Text.Ascii.IsValid(a) || !System.Text.Ascii.IsValid(b))
                return call.Raise(ErrorKind.TypeError, "comparing strings with non-ASCII characters is not supported");
            return CryptographicOperations.FixedTimeEquals(
                System.Text.Encoding.ASCII.GetBytes(a), System.Text.Encoding.ASCII.GetBytes(b));
        }
        if (!BytesLike.CanRead(left) && !BytesLike.CanRead(right))
            throw ProgramErrors.Type("unsupported operand types(s) or combination of types: " +
                $"'{Classes.Of(left).FullName}' and '{Classes.Of(right).FullName}'");
        if (left.Ref is string != right.Ref is string || !BytesLike.CanRead(left) || !BytesLike.CanRead(right))
        {
            Value wrong = left.Ref is string || !BytesLike.CanRead(left) ? left : right;
            return call.Raise(ErrorKind.TypeError, $"a bytes-like object is required, not '{Classes.Of(wrong).FullName}'");
        }
        call.Work(BytesLike.Read(left).Length / 4);
        return CryptographicOperations.FixedTimeEquals(BytesLike.Read(left), BytesLike.Read(right));
    }
}
