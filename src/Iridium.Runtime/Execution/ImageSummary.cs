using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Iridium.Palladium.Code;
using Iridium.Palladium.Linkage;
using Iridium.Runtime.Deployments;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Execution;

/// <summary>What a node needs to know about one module of an image, which it does not decode itself.</summary>
/// <param name="SourceHash">Stays the same when another compiler makes another image of the source.</param>
internal sealed record ImageSummary(
    string SourceHash,
    bool IsPython,
    ImmutableArray<(string Name, string Signature)> HostFunctions,
    ImmutableArray<string> Migrations
)
{
    /// <summary>The module's handlers of events, in their stored form.</summary>
    public string Handlers { get; init; } = "";

    /// <summary>The module's settings, in source order. <see cref="Handlers"/> has their values.</summary>
    public ImmutableArray<Setting> Settings { get; init; } = [];

    /// <summary>The declared events that those handlers get.</summary>
    public ImmutableArray<(string Name, string Signature)> Events { get; init; } = [];

    /// <summary>The oldest compatibility level that can run the image; 0 for all.</summary>
    public int OldestLevel { get; init; }

    /// <summary>Each <c>start()</c> needs a summary, and making one reads the whole image.</summary>
    private static readonly ConditionalWeakTable<VerifiedImage, ConcurrentDictionary<string, ImageSummary>> Known = [];

    /// <param name="module">Empty for the first module.</param>
    public static ImageSummary Of(VerifiedImage image, string module = "") =>
        Known.GetOrCreateValue(image).GetOrAdd(module, Read, image);

    private static ImageSummary Read(string module, VerifiedImage image)
    {
        bool isPython = image.Version == InstructionSet.ValueVersion;
        // A started module is identified by its own source alone, because its image also contains the module that
        // started it.
        string sourceHash = Convert.ToHexString(image.SourceHash(module).Span);
        if (module.Length == 0)
            sourceHash += Convert.ToHexString(image.SourceHash().Span);
        SourceModule? source = HandlerReader.Parse(image, module);

        return new ImageSummary(
            sourceHash,
            isPython,
            [.. HostImports.Of(image).Select(name => (name, HostSignatures.Find(image, name)!))],
            [.. ProgramUpgrades.MigrationsOf(image)]
        )
        {
            Handlers = Handler.Format(source?.Handlers.ReadAll() ?? []),
            Settings = source?.Settings ?? [],
            Events =
                image.Values is { } program && module.Length == 0
                    ?
                    [
                        .. HostSignatures
                            .Of(program)
                            .Where(one => HostSignatures.IsEvent(one.Key))
                            .Select(one => (one.Key, one.Value)),
                    ]
                    : [],
            OldestLevel = Compatibility.OldestForImages,
        };
    }
}
