using System.IO.Hashing;
using System.Text;

namespace Iridium.Simulator.World;

/// <summary>What has happened in one run, and the first rule that it has broken.</summary>
internal sealed class RunLog(Timeline timeline)
{
    private const int MaxShownLines = 80;

    private readonly List<Line> _lines = [];
    private readonly XxHash64 _digest = new();
    private string? _failedSubject;

    /// <param name="Subject">The program that it is about; null if it can matter to all.</param>
    private sealed record Line(TimeSpan Time, string Source, string? Subject, string Text)
    {
        public override string ToString() =>
            $"{Time.TotalSeconds, 9:F3}  {Source, -9} {(Subject is null ? "" : $"{Subject}: ")}{Text}";
    }

    /// <summary>Null if no rule has been broken.</summary>
    public string? Failure { get; private set; }

    /// <summary>A hash of all lines and their times. Two runs of one seed must have the same.</summary>
    public ulong Digest => _digest.GetCurrentHashAsUInt64();

    public IEnumerable<string> AllLines => _lines.Select(line => line.ToString());

    /// <summary>The last faults and warnings, and the last lines about the program that has failed a check.</summary>
    public IEnumerable<string> RelevantLines
    {
        get
        {
            IEnumerable<Line> general = _lines.Where(line => line.Subject is null).TakeLast(MaxShownLines / 2);
            IEnumerable<Line> own = _lines.Where(line => line.Subject is not null && line.Subject == _failedSubject);
            return general.Concat(own.TakeLast(MaxShownLines)).OrderBy(line => line.Time).Select(line => $"{line}");
        }
    }

    public void Write(string source, string text, string? subject = null)
    {
        if (Failure is not null)
            return;
        _lines.Add(new Line(timeline.Now, source, subject, text));
        _digest.Append(Encoding.UTF8.GetBytes($"{timeline.Now.Ticks} {timeline.Events} {source} {subject} {text}"));
    }

    /// <summary>Ends the run as failed, unless a condition holds.</summary>
    /// <param name="violation">Says which rule is broken, and how.</param>
    public void Check(bool holds, string? subject, string violation)
    {
        if (!holds)
            Fail(subject, violation);
    }

    public void Fail(string? subject, string violation)
    {
        if (Failure is not null)
            return;
        Write("FAILED", violation, subject);
        Failure = subject is null ? violation : $"{subject}: {violation}";
        _failedSubject = subject;
    }
}
