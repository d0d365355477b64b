namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>
/// The instructions of a compiled pattern, each followed by its operands. On failure, the matcher backtracks to the
/// most recent choice on its stack.
/// </summary>
internal enum RegexOperation
{
    /// <summary>The match succeeded.</summary>
    Matched,

    /// <summary>Always fails.</summary>
    Fail,

    // Single characters. A run embeds one of these instructions.

    /// <summary><c>code</c></summary>
    Character,

    /// <summary><c>code</c></summary>
    AnyBut,

    /// <summary>Anything but a newline; <c>0</c></summary>
    AnyInLine,

    /// <summary><c>0</c></summary>
    Any,

    /// <summary><c>set</c></summary>
    OneOf,

    /// <summary><c>length, codes…</c></summary>
    Text,

    // Repetitions of one character: minimum, maximum, the character that must follow or -1, and the instruction above.
    GreedyRun,
    LazyRun,
    PossessiveRun,

    /// <summary><c>register</c>: saves the position.</summary>
    Keep,

    /// <summary><c>group</c>: closes a group whose start is in its first register.</summary>
    CloseGroup,

    /// <summary><c>target</c></summary>
    Jump,

    /// <summary><c>other</c>: continues, and backtracks to the other target on failure.</summary>
    Try,

    /// <summary>
    /// <c>other, code</c>: like <see cref="Try"/>, but jumps to the other target immediately if the next character
    /// differs.
    /// </summary>
    TryCharacter,

    /// <summary><c>register, value</c></summary>
    Set,

    /// <summary>
    /// <c>register, minimum, maximum, after, greedy</c>: precedes each iteration of a repetition that is counted or
    /// whose body can be empty. The register holds the start of the last iteration, and the next register holds the
    /// count. An empty iteration ends the repetition.
    /// </summary>
    Again,

    /// <summary>
    /// <c>register, maximum</c>: one more iteration, after a lazy <see cref="Again"/> failed without it.
    /// </summary>
    OneMore,

    /// <summary><c>register</c>: starts an atomic section that ends at <see cref="Commit"/>.</summary>
    Hold,

    /// <summary><c>register</c>: discards the choices since <see cref="Hold"/>.</summary>
    Commit,

    /// <summary><c>register, back</c>: like <see cref="Hold"/>, and moves back by a number of characters.</summary>
    Look,

    /// <summary><c>register</c>: the lookaround succeeded, so restore its starting position.</summary>
    LookEnd,

    /// <summary><c>register, back, after</c>: continues at the target if what follows does not match.</summary>
    LookNot,

    /// <summary><c>register</c>: the body matched, so the negative lookaround fails.</summary>
    LookNotEnd,

    /// <summary><c>group</c></summary>
    SameAsGroup,

    /// <summary><c>group, asciiOnly</c></summary>
    SameAsGroupInAnyCase,

    /// <summary><c>group, otherwise</c></summary>
    IfGroup,

    // Zero-width assertions.
    TextStart,
    LineStart,

    /// <summary>At the end, or before a newline that is the last character.</summary>
    LastLineEnd,
    LineEnd,
    TextEnd,
    Boundary,
    NotBoundary,
    AsciiBoundary,
    NotAsciiBoundary,
}
