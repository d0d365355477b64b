using System.Runtime.CompilerServices;

namespace Iridium.Palladium.Errors;

/// <summary>
/// Bounds one compilation, over all of its modules. The stages report their steps through
/// <see cref="SourceText.Spend"/>; the library's own modules are free.
/// </summary>
internal sealed class CompileBudget(CancellationToken cancellationToken)
{
    /// <summary>Bounds the memory that compiling untrusted sources takes, before they are parsed.</summary>
    public const int MaxCharacters = 1_000_000;

    /// <summary>An empty module takes work too, which the limit on characters does not bound.</summary>
    public const int MaxModules = 1000;

    /// <summary>
    /// A step is a token, a visit of a node, an instruction, or other work of up to about a microsecond and 100 bytes.
    /// Ordinary code has about one for each character.
    /// </summary>
    private const long MaxSteps = 800_000;

    /// <summary>Charges for text that takes time to read but has no tokens, such as comments.</summary>
    private const int CharactersPerStep = 16;

    /// <summary>Keeps a step cheap: cancellation and limits are checked once in this many steps.</summary>
    private const int CheckInterval = 1024;

    /// <summary>
    /// A backstop for work that reports no steps. Unlike the other limits it depends on the machine, so it is generous.
    /// </summary>
    private static readonly TimeSpan MaxTime = TimeSpan.FromSeconds(8);

    private readonly TimeSpan _started = ThreadBackstop.ThreadTime;
    private long _characters;
    private int _modules;
    private long _nextCheck;

    /// <summary>The steps that have been spent.</summary>
    public long Steps { get; private set; }

    private long CharacterLimit { get; init; } = MaxCharacters;

    private long StepLimit { get; init; } = MaxSteps;

    /// <summary>
    /// Whether the outcome must be the same on every machine, so that neither time nor stack may decide it.
    /// </summary>
    private bool IsReplayed { get; init; }

    /// <summary>Creates the budget for one source that a running program compiles.</summary>
    public static CompileBudget ForRunningProgram(long steps) =>
        new(CancellationToken.None)
        {
            CharacterLimit = long.MaxValue,
            StepLimit = steps,
            IsReplayed = true,
        };

    /// <summary>Creates the budget for the modules of a program's files that are compiled into its image.</summary>
    public CompileBudget ForFiles(long characters) =>
        new(cancellationToken) { CharacterLimit = characters, StepLimit = 2 * characters };

    /// <summary>Whether one more module can be admitted.</summary>
    public bool HasRoomFor(string text) => _characters + text.Length <= CharacterLimit && _modules < MaxModules;

    /// <summary>Rejects a source that is too large to be decoded.</summary>
    /// <exception cref="ProgramTooLargeException">The limit of steps is exceeded.</exception>
    public void RequireRoomForBytes(long bytes, string file)
    {
        if (bytes / CharactersPerStep > StepLimit)
            throw new ProgramTooLargeException(file, $"compiling it takes more than {StepLimit} steps");
    }

    /// <summary>Admits the source of one more module.</summary>
    /// <exception cref="ProgramTooLargeException">A limit is exceeded.</exception>
    public SourceText Admit(string text, string file)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _characters += text.Length;
        if (_characters > CharacterLimit)
            throw new ProgramTooLargeException(file, $"its sources have more than {CharacterLimit} characters");
        _modules++;
        if (_modules > MaxModules)
            throw new ProgramTooLargeException(file, $"it has more than {MaxModules} modules");
        // Reading takes time even where there is no token, as in a comment.
        if (IsReplayed)
            Steps += text.Length / CharactersPerStep;
        if (IsReplayed && Steps > StepLimit)
            throw new ProgramTooLargeException(file, $"compiling it takes more than {StepLimit} steps");
        return new SourceText(text, file) { Budget = this };
    }

    /// <exception cref="ProgramTooLargeException">A limit is exceeded.</exception>
    public void Spend(SourceText source, long steps)
    {
        // The limits on nesting suit the usual stacks of a megabyte or more. The size of a frame depends on the JIT.
        if (IsReplayed)
            RuntimeHelpers.EnsureSufficientExecutionStack();
        else if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new ProgramTooLargeException(source.Name, "it is too deeply nested");
        Steps += steps;
        if (Steps < _nextCheck)
            return;
        _nextCheck = Steps + CheckInterval;
        cancellationToken.ThrowIfCancellationRequested();
        if (Steps > StepLimit)
            throw new ProgramTooLargeException(source.Name, $"compiling it takes more than {StepLimit} steps");
        if (!IsReplayed && ThreadBackstop.ThreadTime - _started > MaxTime)
            throw new ProgramTooLargeException(source.Name, $"compiling it takes more than {MaxTime.TotalSeconds} s");
    }
}

/// <summary>
/// Ends a compilation that exceeds its <see cref="CompileBudget"/>. It becomes the compilation's only error.
/// </summary>
internal sealed class ProgramTooLargeException(string file, string reason) : Exception(reason)
{
    public SourceError ToError() =>
        ErrorList.OfWholeFile(
            file,
            $"the program is too large: {Message}",
            "split it into several programs, or pass large data as an argument"
        );
}
