using System.Collections.Immutable;
using System.Security.Cryptography;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Vm.Image;

/// <summary>
/// An image that passed the verifier, decoded once and shared by every machine that runs it. Only this project makes
/// them, so whoever holds one may run it without further doubts. It never changes.
/// </summary>
public sealed class VerifiedImage
{
    private byte[]? _hash;
    private DecodedProgram? _program;

    private VerifiedImage(
        int version, byte[] data, byte[] code, int codeStart, ImmutableArray<ImageError> findings,
        ProgramCode? values = null)
    {
        Version = version;
        ReadOnlyBytes = data;
        CodeBytes = code;
        CodeStart = codeStart;
        Warnings = findings;
        Values = values;
    }

    /// <summary>Byte 4 of the header.</summary>
    public int Version { get; }

    public ReadOnlyMemory<byte> ReadOnlyData => ReadOnlyBytes;

    public ReadOnlyMemory<byte> Code => CodeBytes;

    /// <summary>Address of the first instruction.</summary>
    public int CodeStart { get; }

    /// <summary>Address behind the last instruction: a program that gets there has run off its end.</summary>
    public int CodeEnd => CodeStart + CodeBytes.Length;

    /// <summary>
    /// What a version 1 image would be rejected for. A version 0 image keeps its meaning, so it is admitted and meets
    /// the fault if it gets there; the host may want to warn.
    /// </summary>
    public ImmutableArray<ImageError> Warnings { get; }

    /// <summary>SHA-256 over version, data, code start and code: which program a snapshot belongs to.</summary>
    public ReadOnlyMemory<byte> Hash => _hash ??= ComputeHash();

    internal byte[] ReadOnlyBytes { get; }

    internal byte[] CodeBytes { get; }

    /// <summary>Decoded when it is first run. Two threads may race to do it: the first to come stays.</summary>
    internal DecodedProgram Program =>
        Volatile.Read(ref _program) ??
        Interlocked.CompareExchange(
            ref _program, Decoder.Decode(Values is null ? CodeBytes : [], ReadOnlyBytes, CodeStart, Version), null) ??
        _program;

    /// <summary>The decoded code of an image of version 2, else null.</summary>
    internal ProgramCode? Values { get; }

    /// <summary>SHA-256 over what its author wrote, the same whichever compiler, library and stubs made the image;
    /// <see cref="Hash"/> if the image does not carry that.</summary>
    /// <param name="only">The name of one module, empty for the first; null for all.</param>
    public ReadOnlyMemory<byte> SourceHash(string? only = null)
    {
        ModuleCode[] own = Array.FindAll(
            Values?.Modules ?? [], module => !module.IsLibrary && !module.File.EndsWith(".pyi", StringComparison.Ordinal));
        if (only is not null) own = [.. own.Where(module => only.Length == 0 || module.Name == only).Take(1)];
        if (own.Length == 0 || own.Any(module => module.Source is null)) return Hash;
        IEnumerable<string> texts = own.Select(module => $"{module.Source!.Length} {module.Source}");
        return SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(string.Concat(texts.Order(StringComparer.Ordinal))));
    }

    /// <summary>The whole image, header included.</summary>
    public byte[] ToBytes() => ImageFormat.Compose(Version, ReadOnlyBytes, CodeBytes);

    /// <summary>
    /// Bare instructions without an image around them: they start at address 0, as in a shell. Anything goes; what is
    /// wrong becomes a fault when it is reached.
    /// </summary>
    /// <param name="code">A whole number of words.</param>
    /// <param name="readOnlyData">Its read-only section, if it has one.</param>
    /// <param name="version">Which instructions exist.</param>
    public static VerifiedImage FromCode(
        ReadOnlySpan<byte> code, ReadOnlySpan<byte> readOnlyData = default, int version = 0)
    {
        if (code.Length % InstructionSet.WordBytes != 0)
            throw new ArgumentException($"Code comes in words of 4 bytes, not {code.Length} bytes.", nameof(code));
        return new VerifiedImage(version, readOnlyData.ToArray(), code.ToArray(), codeStart: 0, []);
    }

    internal static VerifiedImage Create(
        int version, ReadOnlySpan<byte> data, ReadOnlySpan<byte> code, ImmutableArray<ImageError> findings) =>
        new(version, data.ToArray(), code.ToArray(), ImageFormat.HeaderBytes + data.Length, findings);

    internal static VerifiedImage Create(ReadOnlySpan<byte> data, ReadOnlySpan<byte> code, ProgramCode values) =>
        new(InstructionSet.ValueVersion, data.ToArray(), code.ToArray(), ImageFormat.HeaderBytes + data.Length, [], values);

    /// <summary>The address of a value instruction: each has two words.</summary>
    internal int AddressOf(int instruction) => CodeStart + instruction * 2 * InstructionSet.WordBytes;

    internal bool HasInstructionAt(int address) => address >= CodeStart && address < CodeEnd && (Values is null
        ? Program.IndexOf(address) >= 0 : (address - CodeStart) % (2 * InstructionSet.WordBytes) == 0);

    private byte[] ComputeHash()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData([(byte)Version]);
        hash.AppendData(BitConverter.GetBytes(CodeStart));
        hash.AppendData(BitConverter.GetBytes(ReadOnlyBytes.Length));
        hash.AppendData(ReadOnlyBytes);
        hash.AppendData(CodeBytes);
        return hash.GetHashAndReset();
    }
}
