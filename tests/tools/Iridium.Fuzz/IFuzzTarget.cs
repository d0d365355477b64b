namespace Iridium.Fuzz;

/// <summary>A decoder of untrusted bytes.</summary>
internal interface IFuzzTarget
{
    /// <summary>Returns valid inputs, from which the fuzzer derives others.</summary>
    IEnumerable<byte[]> CreateSeeds();

    /// <summary>Decodes an input. It throws only if the decoder has broken its contract.</summary>
    void Decode(byte[] input);
}
