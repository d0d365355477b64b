using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>The budget of one search, whose fuel is charged to the tenant, and the values to return.</summary>
internal sealed record SearchOptions
{
    /// <summary>
    /// The fuel for loading all copies and evaluating the filter on them. Loading takes one unit for each byte, and the
    /// fuel of the replay. The default is 20,000,000,000.
    /// </summary>
    public long MaxFuel { get; init; } = 20_000_000_000;

    /// <summary>
    /// The bytes of programs' state to read. The search ends once it has read more. The default is 4 GiB.
    /// </summary>
    public long MaxBytes { get; init; } = 4L << 30;

    /// <summary>
    /// The names of up to 8 variables of the main module, whose values are returned in
    /// <see cref="SearchUpdate.Values"/>.
    /// </summary>
    public IReadOnlyList<string> Variables { get; init; } = [];

    /// <summary>Bounds the values that a search reads and returns for each matching program.</summary>
    internal const int MaxVariables = 8;
}

/// <summary>What a search has found since its previous update.</summary>
/// <param name="Matches">The further programs that match, in the order of the query.</param>
/// <param name="Progress">The counts of the whole search so far.</param>
internal sealed record SearchUpdate(ImmutableArray<ProgramDescription> Matches, SearchProgress Progress)
{
    /// <summary>
    /// For each match, its <see cref="SearchOptions.Variables"/> as Python would print them, shortened. A variable that
    /// it does not have is empty.
    /// </summary>
    public ImmutableArray<ImmutableArray<string>> Values { get; init; } = [];
}

/// <summary>Whether a search has ended, and why.</summary>
internal enum SearchStatus
{
    /// <summary>There are more programs to examine.</summary>
    Running = 0,

    /// <summary>Every program has been examined.</summary>
    Completed = 1,

    /// <summary>
    /// It has used <see cref="SearchOptions.MaxFuel"/>, or the filter has used more than one program may take:
    /// 50,000,000, or the tenant's fuel per call if that is less.
    /// </summary>
    OutOfFuel = 2,

    /// <summary>It has read <see cref="SearchOptions.MaxBytes"/>.</summary>
    OutOfBytes = 3,
}

/// <summary>How far a search has come.</summary>
internal sealed record SearchProgress
{
    /// <summary>Whether it has ended, and why.</summary>
    public SearchStatus Status { get; init; }

    /// <summary>The number of programs that the other filters selected when it began.</summary>
    public long Candidates { get; init; }

    /// <summary>How many of them have been examined.</summary>
    public long Examined { get; init; }

    /// <summary>How many have matched.</summary>
    public long Matched { get; init; }

    /// <summary>For how many the filter raised an exception, or could not be evaluated. They do not match.</summary>
    public long Errors { get; init; }

    /// <summary>The name of the first such program and the reason; <see langword="null"/> if there is none.</summary>
    public string? FirstError { get; init; }

    /// <summary>
    /// The position of the last program that was examined, or that used up the fuel. Pass it as
    /// <see cref="ProgramQuery.After"/> to continue.
    /// </summary>
    public string? Last { get; init; }

    /// <summary>The fuel that it has used.</summary>
    public long Fuel { get; init; }

    /// <summary>The bytes that it has read.</summary>
    public long Bytes { get; init; }
}
