using Iridium.Actors.Tests.Runtime;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Retries;

/// <summary>A refused request counts as unsent only if no earlier activation can have sent it.</summary>
public sealed class RefusalTests
{
    private readonly RuntimeDriver _driver = new();

    [Theory]
    [InlineData("host.charge('a')", true), InlineData("host.charge('a')", false)]
    [InlineData("await call(host.charge, 'a')", true), InlineData("await call(host.charge, 'a')", false)]
    public void A_request_that_is_repeated_after_a_crash_may_have_been_sent(string body, bool isInSnapshot)
    {
        DrivenProgram app = Start(body);
        _driver.Run(until: () => app.Runtime is { Host.AwaitsHost: true, NeedsCommit: false });
        if (isInSnapshot)
            app.Journal.Write(app.Runtime.TakeCommit(withSnapshot: true));

        // After a failed commit or a lost worker, the node is the same.
        app.Restart();
        _driver.Run();

        Assert.False(WasRefused(app));
    }

    [Theory, InlineData("host.charge('a')"), InlineData("await call(host.charge, 'a')")]
    public void A_request_that_follows_a_recovery_is_unsent(string body)
    {
        DrivenProgram app = Start($"await asyncio.sleep(60); {body}");
        _driver.IsTimeFrozen = true;
        _driver.Run();
        _driver.Wait(TimeSpan.FromMinutes(2));

        app.Restart();
        _driver.Run();

        Assert.True(WasRefused(app));
    }

    [Fact]
    public void A_request_that_follows_a_new_record_is_unsent_although_its_call_is_inherited()
    {
        DrivenProgram app = Start("import time; sum(1 for _ in range(50_000)); time.time(); host.charge('a')");
        _driver.Run(until: () => app.Journal.Entries.Any(entry => entry.Parse().Records.Any(IsCall)));

        app.Restart(isFailover: true);
        _driver.Run();

        Assert.True(WasRefused(app));

        static bool IsCall(JournalRecord recorded) => recorded.CallAccepted is not null;
    }

    private static bool WasRefused(DrivenProgram app) =>
        app
            .Journal.Entries.SelectMany(entry => entry.Parse().Records)
            .Select(recorded => recorded.HostCallCompleted ?? recorded.OperationCompleted)
            .Single(result => result is { Type.Length: > 0 })!
            .WasRefused;

    private DrivenProgram Start(string body)
    {
        DrivenProgram app = _driver.Add(
            "app",
            $"import asyncio, host\nfrom iridium import call\nasync def go(): {body}"
        );
        app.Host.Functions = new HostFunctions().Add("charge", int (string what) =>
            throw new HostException("no") { WasRefused = true }
        );
        _driver.Call("app", "go");
        return app;
    }
}
