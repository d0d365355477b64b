using Iridium.Palladium.Exchange;
using Iridium.Runtime.Execution;

namespace Iridium.Runtime.Testing;

/// <summary>The links of one test. No server checks them, so a URL only has a number.</summary>
internal sealed class VirtualLinks
{
    private readonly Dictionary<string, (LinkContent Link, Func<bool> IsAlive)> _links = [];
    private int _made;

    /// <param name="program">Empty for a function of the test's own machine.</param>
    /// <param name="isAlive">Whether the instance that has the name now still runs.</param>
    public HostResultData Add(HostCallRequest.Link request, string program, DateTimeOffset now, Func<bool> isAlive)
    {
        if (!isAlive())
            return HostResultData.Error("Ended", $"There is no program '{program}', or it has ended.");
        var link = LinkContent.Of(request, Guid.Empty);
        link.Program = program;
        return HostResults.Serve(() =>
        {
            link.Begin(now, request.Lifetime);
            _made++;
            string url = $"https://iridium.test/api/links/iru_{_made}";
            _links.Add(url, (link, isAlive));
            return HostResultData.OfObject(url);
        });
    }

    /// <returns>Null unless the link can be used.</returns>
    public LinkContent? Find(string url, DateTimeOffset now) =>
        _links.TryGetValue(url, out var made) && !made.Link.HasExpired(now) && made.IsAlive() ? made.Link : null;

    public HostResultData NoteUse(string url)
    {
        if (_links.GetValueOrDefault(url).Link is { IsOnce: true })
            _links.Remove(url);
        return HostResultData.None;
    }
}
