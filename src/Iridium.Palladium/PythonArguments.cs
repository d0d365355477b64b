namespace Iridium.Palladium;

/// <summary>
/// All arguments of one call, as <see cref="PythonInterface.Bind"/> converted them. Pass it as the call's only
/// argument.
/// </summary>
/// <param name="Data">The encoding that <see cref="Exchange.PythonCalls"/> reads.</param>
internal sealed record PythonArguments(byte[] Data);
