using System.Text.Json;

namespace Iridium.Palladium;

/// <summary>The environment of a program: its input, output, arguments, time and randomness.</summary>
public sealed record PythonHost
{
    /// <summary>
    /// An environment that has no input, discards output, and uses the system's clock and randomness.
    /// </summary>
    public static PythonHost Default { get; } = new();

    /// <summary>Receives the output of <c>print</c>, including line endings. If null, output is discarded.</summary>
    public Action<string>? Output { get; init; }

    /// <summary>Receives text written to <c>sys.stderr</c>. If null, that text goes to <see cref="Output"/>.</summary>
    public Action<string>? Errors { get; init; }

    /// <summary>Supplies lines for <c>input()</c>. Return null at the end of the input.</summary>
    public Func<string?>? Input { get; init; }

    /// <summary>The value of <c>sys.argv</c>.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>The value of <c>os.environ</c>. A program never sees your process's environment.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>The clock behind <c>time</c> and <c>datetime</c>. The default is the system clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>
    /// Gives each test that imports <c>iridium</c> its own clock and programs, in place of <see cref="Time"/>.
    /// </summary>
    internal Exchange.VirtualEnvironment.Factory? Simulation { get; init; }

    /// <summary>Whether the tests that do not import <c>iridium</c> get the <see cref="Simulation"/> too.</summary>
    internal bool IsAlwaysSimulated { get; init; }

    /// <summary>Runs the program in place of an engine of its own.</summary>
    internal Vm.Execution.IEngine? Engine { get; init; }

    /// <summary>
    /// The source of seeds for <c>random</c>, <c>uuid</c> and <c>secrets</c>. Set it for reproducible runs. If null,
    /// seeds come from the system's cryptographic generator, so that one script cannot predict another's numbers.
    /// </summary>
    public Random? Random { get; init; }

    /// <summary>
    /// The options for naming and converting objects in both directions. By default, members use Python's convention
    /// (<c>ShippingAddress</c> becomes <c>shipping_address</c>) and enums are converted by name.
    /// </summary>
    public JsonSerializerOptions Json { get; init; } = Exchange.Naming.Default;
}
