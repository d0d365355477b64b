using System.Text;

namespace Iridium.Actors;

/// <summary>The most that a message between nodes holds. The longest message is 128,000 bytes
/// (<c>akka.remote.dot-netty.tcp.maximum-frame-size</c>), the envelope included.</summary>
public static class MessageLimits
{
    /// <summary>Characters of one chunk of output: at most 3 bytes each make 98 KB.</summary>
    public const int Text = 32 * 1024;

    /// <summary>Bytes of a list of programs, as <see cref="SizeOf"/> counts them.</summary>
    public const int ListBytes = 100_000;

    /// <summary>Bytes of the arguments or the result of a call.</summary>
    public const int CallBytes = Palladium.Exchange.IPrograms.CallBytes;

    /// <summary>Characters of the name of a function that is called.</summary>
    public const int FunctionName = 1000;

    /// <summary>Instructions that an inspection follows: a screen's height, some 60 characters each.</summary>
    public const int Steps = 100;

    /// <summary>About what a row takes in a message: its texts, and 60 bytes of numbers.</summary>
    internal static int SizeOf(ProgramRow row) =>
        60 + Encoding.UTF8.GetByteCount(row.Pid.Node + row.Program + row.Name + row.Detail);
}
