using System.Collections.Immutable;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Workers;

/// <summary>
/// The results of one program that wait in its worker until a step has <see cref="Step.Room"/> for them. Other effects
/// overtake them, as they would overtake a reply that is lost and sent again.
/// </summary>
internal sealed class WaitingResults
{
    /// <summary>Small results are fetched together up to this size, which saves round trips.</summary>
    private const int MaxBytes = 1 << 20;

    /// <summary>
    /// A paused program still answers repeated calls with their results. Beyond this size such a reply is dropped, and
    /// its caller asks again.
    /// </summary>
    private const int MaxKeptBytes = 8 << 20;

    private List<ProgramEffect.Respond> _waiting = [];

    /// <inheritdoc cref="ProgramState.WaitingBytes"/>
    public long Bytes { get; private set; }

    /// <summary>Whether the program must pause, so that it runs no faster than its results are delivered.</summary>
    public bool IsFull => Bytes >= MaxBytes;

    /// <inheritdoc cref="ProgramState.WantedRoom"/>
    public long WantedRoom =>
        _waiting is [var first, ..] ? Math.Max(ResultSize.Of(first.Response), Math.Min(Bytes, MaxBytes)) : 0;

    /// <summary>Returns the effects that a step has room for, and keeps the other results.</summary>
    public ImmutableArray<ProgramEffect> Pass(List<ProgramEffect> effects, long room)
    {
        if (_waiting.Count > 0)
        {
            effects.InsertRange(0, _waiting);
            _waiting = [];
            Bytes = 0;
        }
        room += ResultSize.Large;
        ImmutableArray<ProgramEffect>.Builder passed = ImmutableArray.CreateBuilder<ProgramEffect>(effects.Count);
        foreach (ProgramEffect effect in effects)
        {
            long size = effect is ProgramEffect.Respond respond ? ResultSize.Of(respond.Response) : 0;
            if (size > room)
            {
                Keep((ProgramEffect.Respond)effect, size);
                continue;
            }
            room -= size;
            passed.Add(effect);
        }
        return passed.DrainToImmutable();
    }

    /// <remarks>A caller asks again every few seconds while it waits, and needs its result only once.</remarks>
    private void Keep(ProgramEffect.Respond respond, long size)
    {
        if (Bytes >= MaxKeptBytes || _waiting.Exists(earlier => earlier.Requester == respond.Requester))
            return;
        _waiting.Add(respond);
        Bytes += size;
    }
}
