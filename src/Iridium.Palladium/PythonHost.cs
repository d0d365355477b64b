using System.Text.Json;

namespace Iridium.Palladium;

/// <summary>What a program meets beyond its own variables. It can reach nothing else.</summary>
public sealed record PythonHost
{
    public static PythonHost Default { get; } = new();

    /// <summary>Gets what <c>print</c> writes, with its line ends. Without it nothing is shown.</summary>
    public Action<string>? Output { get; init; }

    /// <summary>Gets what is written to <c>sys.stderr</c>; without it that goes to <see cref="Output"/>.</summary>
    public Action<string>? Errors { get; init; }

    /// <summary>Answers <c>input()</c>; null is the end of all input.</summary>
    public Func<string?>? Input { get; init; }

    /// <summary><c>sys.argv</c>.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary><c>os.environ</c>. A program never sees the environment of your process.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>
    /// Where <c>random</c>, <c>uuid</c> and <c>secrets</c> get their seeds from, for a run that can be repeated. Without it they come
    /// from the system's cryptographic generator: one script must not learn what the next will draw.
    /// </summary>
    public Random? Random { get; init; }

    /// <summary>
    /// How objects are named and converted, both ways. The default names members as Python does, <c>ShippingAddress</c> is
    /// <c>shipping_address</c>, and enums by their names.
    /// </summary>
    public JsonSerializerOptions Json { get; init; } = Exchange.Naming.Default;
}
