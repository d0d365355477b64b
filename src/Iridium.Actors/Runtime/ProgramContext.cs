using Iridium.Palladium;
using Iridium.Vm.Image;

namespace Iridium.Actors.Runtime;

/// <summary>What a <see cref="ProgramRuntime"/> is given, apart from its journal.</summary>
/// <param name="Image">Null for an interactive session, whose machines are supplied one by one.</param>
/// <param name="Host">The node's host functions. The runtime only converts their arguments.</param>
/// <param name="Options">The node's settings. A replay never depends on them.</param>
internal sealed record ProgramContext(ProgramId Id, Template Template, VerifiedImage? Image, HostFunctions? Host, IridiumOptions Options);
