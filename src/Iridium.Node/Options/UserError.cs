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
/// <param name="errors">At least one error.</param>
public sealed class UserErrorException(params ImmutableArray<UserError> errors) : Exception(errors[0].What)
{
    public UserErrorException(string what, string where, string next, ExitCode code = ExitCode.Usage)
        : this(new UserError(what, where, next, code)) { }

    public ImmutableArray<UserError> Errors { get; } = errors;

    public ExitCode Code => Errors[0].Code;
}
