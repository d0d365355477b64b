using System.Collections.Immutable;

namespace Iridium.Palladium;

/// <summary>What the compiler needs to know about a host, as plain data that another process can have.</summary>
/// <param name="Stubs">The modules that programs can import from the host, by their names.</param>
internal sealed record HostInterface(ImmutableArray<(string Name, PythonModule Stub)> Stubs, bool AllowsPrograms)
{
    public static HostInterface Of(HostFunctions? host) =>
        host is null
            ? new([], AllowsPrograms: true)
            : new([.. host.Modules().Select(name => (name, host.Find(name)!))], host.AllowsPrograms);

    public PythonModule? Find(string name) => Stubs.FirstOrDefault(module => module.Name == name).Stub;
}
