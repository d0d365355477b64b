using System.CommandLine;

namespace Iridium.Node.Options;

/// <summary>An option that is either given or not.</summary>
internal sealed class FlagOption : Option<bool>
{
    public FlagOption(string name, string description, params string[] aliases)
        : base(name, aliases) => Description = description;
}

/// <summary>An option with a value. An array stands for one that can be repeated.</summary>
internal class ValueOption<T> : Option<T>
{
    /// <param name="placeholder">What help shows for the value.</param>
    public ValueOption(string name, string placeholder, string description)
        : base(name) => (HelpName, Description) = (placeholder, description);
}

internal sealed class TextOption(string name, string placeholder, string description)
    : ValueOption<string>(name, placeholder, description);

internal sealed class TextArgument : Argument<string>
{
    public TextArgument(string name, string description)
        : base(name) => Description = description;
}

internal sealed class OptionalArgument : Argument<string?>
{
    public OptionalArgument(string name, string description)
        : base(name) => (Description, Arity) = (description, ArgumentArity.ZeroOrOne);
}

/// <summary>An argument that takes all remaining words, if there are any.</summary>
internal sealed class ListArgument : Argument<string[]>
{
    public ListArgument(string name, string description)
        : base(name) => Description = description;
}
