using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>A verified image of version 2.</summary>
internal sealed class PythonImage(ProgramCode program)
    : VerifiedImage(
        InstructionSet.ValueVersion,
        program.Data,
        [program.Prelude.Code, program.CodeAfterPrelude],
        ImageFormat.HeaderBytes + LengthOf(program.Data)
    ),
        IMachineFactory
{
    public ProgramCode Program { get; } = program;

    /// <summary>Null if the image has none.</summary>
    public BaseSnapshot? Base { get; } = BaseSnapshot.Of(program.Files);

    /// <summary>Ties a snapshot to its program. Each new worker needs it, so the files have only checksums.</summary>
    public byte[] Tag => field ??= ComputeHash(one => BitConverter.GetBytes(Snapshot.Checksum(one.Bytes.Span)));

    public override ProgramFiles Files => Program.Files;

    public override ReadOnlyMemory<byte> SourceHash(string? only = null)
    {
        ModuleCode[] own = Array.FindAll(Program.Modules[..Program.Own.Modules], module =>
            !module.IsLibrary && !module.File.EndsWith(".pyi", StringComparison.Ordinal)
        );
        if (only is not null)
            own = [.. own.Where(module => only.Length == 0 || module.Name == only).Take(1)];
        if (own.Length == 0 || own.Any(module => module.Source is null))
            return Hash;
        IEnumerable<string> sources = own.Select(module => $"{module.Source!.Length} {module.Source}");
        if (only is null)
            sources = sources.Concat(Files.Bundles.Select(bundle => Convert.ToHexString(bundle.Hash.Span)));
        return Hashes.Instance.Sha256(
            System.Text.Encoding.UTF8.GetBytes(string.Concat(sources.Order(StringComparer.Ordinal)))
        );
    }

    public Machine Create(Limits? limits, Guid id) => new PythonMachine(this, limits) { Id = id };

    public RestoreResult Restore(ReadOnlyMemory<byte> snapshot, Limits? limits) =>
        ValueSnapshot.Restore(snapshot, this, limits);
}
