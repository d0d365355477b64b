using System.Collections.Immutable;

namespace Iridium.Palladium;

/// <summary>What the compiler needs to know about a host, as plain data that another process can have.</summary>
/// <param name="Stubs">The modules that programs can import from the host, by their names.</param>
/// <param name="MissingGrants">The host's <see cref="HostFunctions.MissingGrants"/>.</param>
internal sealed record HostInterface(
    ImmutableArray<(string Name, PythonModule Stub)> Stubs,
    bool AllowsPrograms,
    ImmutableArray<(string Name, string Reason)> MissingGrants
)
{
    /// <inheritdoc cref="HostFunctions.EventSignatures"/>
    public ImmutableArray<(string Type, string Signature)> Events { get; init; } = [];

    /// <inheritdoc cref="HostFunctions.EventStub"/>
    public PythonModule? EventStub { get; init; }

    /// <inheritdoc cref="HostFunctions.WritingNames"/>
    public ImmutableArray<string> WritingNames { get; init; } = [];

    public static HostInterface Of(HostFunctions? host) =>
        host is null
            ? new([], AllowsPrograms: true, [])
            : new(
                [.. host.Modules().Select(name => (name, host.Find(name)!))],
                host.AllowsPrograms,
                [.. host.MissingGrants?.Select(one => (one.Key, one.Value)) ?? []]
            )
            {
                Events = host.EventSignatures,
                EventStub = host.EventStub,
                WritingNames = host.WritingNames,
            };

    public PythonModule? Find(string name) => Stubs.FirstOrDefault(module => module.Name == name).Stub;

    /// <summary>Returns a host with the same grants, to compile against together with <see cref="Find"/>.</summary>
    public HostFunctions WithoutFunctions() =>
        new()
        {
            AllowsPrograms = AllowsPrograms,
            MissingGrants = MissingGrants.ToDictionary(),
            EventSignatures = Events,
            EventStub = EventStub,
            WritingNames = WritingNames,
        };
}
