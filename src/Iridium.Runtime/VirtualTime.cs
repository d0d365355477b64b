using Iridium.Palladium;
using Iridium.Runtime.Testing;
using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>Runs <see cref="PythonTests"/> in virtual time, as <c>iridium test</c> does.</summary>
internal static class VirtualTime
{
    /// <summary>
    /// Returns a host in which each test that imports <c>iridium</c> has its own clock and its own in-memory programs,
    /// so that <c>send</c>, <c>schedule</c>, <c>start</c>, <c>instance</c> and <c>iridium.testing.advance</c> work.
    /// </summary>
    /// <param name="host">
    /// The environment of the tests. The virtual clock starts at its <see cref="PythonHost.Time"/>.
    /// </param>
    public static PythonHost WithVirtualTime(this PythonHost host) =>
        host with
        {
            Simulation = (image, limits, output, cancellationToken) =>
                new TestEnvironment(
                    new VirtualCluster(image, limits, host.Time.GetUtcNow(), output, cancellationToken)
                    {
                        Engine = host.Engine ?? Interpreter.Instance,
                    }
                ),
        };
}
