namespace Iridium.Actors;

/// <summary>The groups of statuses. The numbers of statuses are stored, and their order has no meaning.</summary>
internal static class ProgramStatusExtensions
{
    extension(ProgramStatus status)
    {
        /// <summary>Whether the program has ended, and will never run again.</summary>
        public bool IsFinal =>
            status is ProgramStatus.Completed or ProgramStatus.Failed or ProgramStatus.Terminated or ProgramStatus.Lost;

        /// <summary>Whether the program has not ended, and need not be resumed by an operator.</summary>
        public bool CanRun => !status.IsFinal && status is not (ProgramStatus.Faulted or ProgramStatus.Suspended);
    }
}
