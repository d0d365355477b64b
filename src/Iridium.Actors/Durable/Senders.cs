using Iridium.Actors.Records;

namespace Iridium.Actors;

/// <summary>
/// Knows an input that comes again, because its sender did not hear that it was stored, and has the answers that were
/// not heard. Each sender counts its inputs and sends the next when the last is stored, so one number each is enough.
/// </summary>
internal sealed class Senders(IEnumerable<Sender> saved)
{
    private const long KeptMilliseconds = TimeSpan.MillisecondsPerDay;

    /// <summary>Beyond it those who were silent for longest are forgotten before their time.</summary>
    private const int MostBytes = 64 << 20;

    private readonly Dictionary<string, Sender> _senders = saved.ToDictionary(one => one.Name, one => one.Clone());

    public bool Knows(Input input) => _senders.GetValueOrDefault(input.Sender)?.Number >= input.Number;

    public void Add(Input input)
    {
        if (!_senders.TryGetValue(input.Sender, out Sender? sender))
            _senders.Add(input.Sender, sender = new Sender { Name = input.Sender });
        (sender.Number, sender.At, sender.Heard) = (input.Number, input.At, input.Heard);
        while (sender.Answers.Count > 0 && sender.Answers[0].Number <= input.Heard) sender.Answers.RemoveAt(0);
    }

    /// <returns>False if it was heard long ago: a replay has made it again.</returns>
    public bool Keep(CallAnswer answer)
    {
        if (!_senders.TryGetValue(answer.Sender, out Sender? sender) || answer.Number <= sender.Heard) return false;
        sender.Answers.Add(answer);
        return true;
    }

    /// <summary>What a sender has not heard yet.</summary>
    public IEnumerable<CallAnswer> AnswersFor(string sender, long heard) =>
        _senders.GetValueOrDefault(sender)?.Answers.Where(answer => answer.Number > heard) ?? [];

    /// <summary>Forgets who has been silent for a day, and gives a copy of the others.</summary>
    public IEnumerable<Sender> Save()
    {
        Sender[] latest = [.. _senders.Values.OrderByDescending(one => one.At)];
        long bytes = 0;
        foreach (Sender one in latest)
        {
            if (latest[0].At - one.At > KeptMilliseconds || bytes > MostBytes) _senders.Remove(one.Name);
            bytes += one.CalculateSize();
        }
        return _senders.Values.Select(one => one.Clone());
    }
}
