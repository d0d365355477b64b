namespace Iridium.Actors.Engine.Store;

/// <summary>What a poll of the store has found, apart from rows of the inbox.</summary>
[Flags]
internal enum DueWork
{
    None = 0,

    /// <summary>Passivated programs whose timers are near.</summary>
    Programs = 1,
    StalledPrograms = 2,

    /// <summary>Occurrences of schedules that are near.</summary>
    Occurrences = 4,
    Jobs = 8,

    /// <summary>Rows for the <see cref="Sweeper"/>.</summary>
    Housekeeping = 16,
    All = Programs | StalledPrograms | Occurrences | Jobs | Housekeeping,
}
