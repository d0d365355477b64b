namespace Iridium.Node.Shell;

/// <summary>Limits the lines of background output per second, and counts the suppressed ones.</summary>
internal sealed class LineRateLimiter(int perSecond)
{
    private TimeSpan _since;
    private int _shown;

    /// <summary>The number of lines suppressed since the last report.</summary>
    public int Suppressed { get; private set; }

    public bool Allows(TimeSpan now)
    {
        if (now - _since >= TimeSpan.FromSeconds(1))
        {
            _since = now;
            _shown = 0;
        }
        if (_shown < perSecond)
        {
            _shown++;
            return true;
        }
        Suppressed++;
        return false;
    }

    public int TakeSuppressed()
    {
        int lines = Suppressed;
        Suppressed = 0;
        return lines;
    }
}
