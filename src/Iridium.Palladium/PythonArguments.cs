namespace Iridium.Palladium;

/// <summary>
/// All arguments of one call, as <see cref="PythonInterface.Bind"/> converted them. Pass it as the call's only
/// argument.
/// </summary>
internal sealed class PythonArguments
{
    internal PythonArguments(byte[] data) => Data = data;

    /// <summary>The encoding that <see cref="Exchange.PythonCalls"/> reads.</summary>
    internal byte[] Data { get; }
}
