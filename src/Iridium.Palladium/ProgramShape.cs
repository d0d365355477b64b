namespace Iridium.Palladium;

/// <summary>Describes a platform's script conventions, so that scripts written for it run unchanged.</summary>
/// <example>
/// <code>
/// var shape = new ProgramShape
/// {
///     Entry = "rule(event)",                              // a script can be just its body: return event.total > 10
///     Prelude = """
///         from host import block
///         handlers = {}
///         def on(name):                                   # @on("order")
///             return lambda function: handlers.setdefault(name, function)
///         class Plugin: pass                              # class Mine(Plugin)
///         """,
/// };
/// </code>
/// </example>
public sealed record ProgramShape
{
    /// <summary>
    /// The signature of the function that the platform calls, such as <c>rule(event)</c>. A script with a top-level
    /// <c>return</c> becomes its body. Any other script can define the function itself.
    /// </summary>
    public string Entry { get; init; } = "";

    /// <summary>
    /// The source of a module whose names every script can use without an import, such as host functions, decorators
    /// and base classes.
    /// </summary>
    public string Prelude { get; init; } = "";
}
