using System.Collections.Immutable;
using Iridium.Node.Text;

namespace Iridium.Node.Options;

/// <summary>An error that the user can correct: what is wrong, where, and what to do next.</summary>
public sealed record UserError(string What, string Where, string Next, ExitCode Code = ExitCode.Usage)
{
    public string ToText() =>
        $"""
            iridium: {Plain(What)}
              where: {Plain(Where)}
              next:  {Plain(Next)}

            """;

    private static string Plain(string text) =>
        string.Join("\n         ", text.TrimEnd().Split('\n').Select(TextSanitizer.Of));
}

/// <summary>Carries user errors to <see cref="Program"/>, which prints them.</summary>
public sealed class UserErrorException(UserError first, Exception? inner = null) : Exception(first.What, inner)
{
    public ImmutableArray<UserError> Errors { get; private init; } = [first];

    public ExitCode Code => Errors[0].Code;

    /// <param name="errors">At least one error.</param>
    public static UserErrorException Of(ImmutableArray<UserError> errors) => new(errors[0]) { Errors = errors };
}
