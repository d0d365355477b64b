using Iridium.Palladium;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>What a test of <c>iridium test</c> can do to the handlers that it runs, and learn of them.</summary>
public sealed class HandlerFakeTests
{
    private const string Rules = """
        import asyncio, httpx, mail, requests
        from iridium import HostError, call, info, on
        from mail import look_up, send_mail
        if info().key == "broken": raise KeyError("at the top")
        class Refused(Exception):
            def __init__(self, code): super().__init__(f"code {code}"); self.code = code
        def first(): return "first"
        def second(): return "second"
        step, combine = first, max
        @on("plain")
        def plain(event): send_mail(event.data.to, text="hello")
        @on("daily")
        async def daily(event):
            for day in range(1500):
                await asyncio.sleep(86400)
                await call(mail.send_mail, (await look_up(day)).name)
        @on("step", per="subject")
        async def go(event):
            global step, combine
            step, combine = second, min
            await asyncio.sleep(1)
            send_mail([step(), first(), combine(1, 2)])
        @on("guarded")
        def guarded(event):
            try: first()
            except (Refused, HostError, LookupError) as error:
                send_mail([type(error).__name__, str(error), getattr(error, "code", None)])
        @on("web")
        async def web(event):
            try: send_mail(requests.post("https://a.example/x", json=[1], secret="key").json())
            except requests.Timeout: return send_mail("timeout")
            send_mail((await httpx.AsyncClient().get("https://a.example/y")).status_code)
        @on("background", per="subject")
        async def background(event): asyncio.create_task(look_up(1))
        """;

    private const string Imports = """
        import asyncio, mail, pytest, rules
        from types import SimpleNamespace
        from unittest.mock import patch
        from iridium import HostError, http, publish, testing
        @pytest.fixture
        def sent():
            sent = []
            rules.send_mail = mail.send_mail = sent.append
            return sent

        """;

    [Fact]
    public void Fakes_reach_handlers()
    {
        TestOutcome[] outcomes = Run(
            """
            def test_a_mock_gets_the_arguments_as_they_were_written():
                with patch("rules.send_mail") as mock:
                    assert isinstance(publish("plain", {"to": "ada"}), str)
                mock.assert_called_once_with("ada", text="hello")
            def test_more_calls_in_one_wait_than_the_stack_has_frames(sent):
                async def look_up(day): return SimpleNamespace(name=day)
                rules.look_up = look_up
                publish("daily")
                testing.advance(1500 * 86400)
                assert sent == list(range(1500))
            async def test_a_fake_comes_and_goes_and_state_is_no_fake(sent):
                publish("step", subject="a")
                with patch("rules.first", lambda: "fake"):
                    await asyncio.sleep(2)
                publish("step", subject="a")
                await asyncio.sleep(2)
                assert sent == [["second", "fake", 1], ["second", "first", 1]]
            def test_exceptions(sent):
                class Local(IndexError): pass
                with patch("rules.first", side_effect=[rules.Refused(7), HostError("down"), Local("x")]):
                    for _ in range(3): publish("guarded")
                assert sent == [["Refused", "code 7", 7], ["HostError", "down", None], ["IndexError", "x", None]]
            def test_http(sent):
                def server(request):
                    if request.method == "GET": return http.Response(404 if request.url.path == "/y" else 500)
                    return http.Response(json=[request.url, request.secret, request.json()])
                def slow(request): raise TimeoutError("slow")
                for fake in server, slow:
                    http.fake(fake)
                    publish("web")
                assert sent == [["https://a.example/x", "key", [1]], 404, "timeout"]
            def test_a_fake_publishes():
                rules.first = lambda: publish("plain", {"to": "bob"})
                with patch("rules.send_mail") as mock:
                    publish("guarded")
                assert mock.call_count == 1
            def test_fakes_that_never_end():
                rules.first = lambda: publish("guarded")
                publish("guarded")
                assert [failure.type for failure in testing.failures()] == ["RecursionError"]
            def test_a_result_that_cannot_be_copied():
                rules.first = lambda: print
                publish("guarded")
                assert "must return plain data" in testing.failures()[0].message
            """
        );

        Assert.Equal(8, outcomes.Length);
        Assert.All(outcomes, outcome => Assert.True(outcome.HasPassed, outcome.Traceback ?? outcome.Message));
    }

    [Fact]
    public void A_handler_that_fails_makes_its_test_fail_unless_the_test_expects_that()
    {
        TestOutcome[] outcomes = Run(
            """
            def fail(): publish("plain", {"to": "ada"})
            def test_unexpected(): fail()
            def test_expected():
                fail()
                [failure] = testing.failures()
                assert (failure.function, failure.type) == ("plain", "HostError")
            @pytest.mark.xfail(strict=True)
            def test_marked(): fail()
            def test_after_the_check(request):
                request.addfinalizer(fail)
                testing.failures()
            def test_top_level_code(): publish("step", subject="broken")
            def test_task(): publish("background")
            def test_endless_fake():
                def spin():
                    while True: pass
                rules.first = spin
                publish("guarded")
            """
        );

        Assert.Collection(
            outcomes,
            unexpected => Assert.Contains("a test has no host function mail.send_mail()", unexpected.Traceback),
            expected => Assert.True(expected.HasPassed, expected.Traceback),
            marked => Assert.Equal("expected failure", marked.Skipped),
            late => Assert.Contains("plain failed in 'rules/", late.Message),
            topLevel => Assert.Contains("at the top", topLevel.Traceback),
            task => Assert.Contains("mail.look_up()", task.Traceback),
            endless => Assert.Contains("Limits.Fuel", endless.Message)
        );
    }

    [Theory]
    [InlineData("mail.Person(name='ada')")]
    [InlineData("{'name': 'ada'}")]
    public void The_fake_of_a_host_function_returns_records(string result)
    {
        TestOutcome[] outcomes = Run(
            $"""
            def test_record(sent):
                async def look_up(day): return {result}
                rules.look_up = look_up
                publish("daily")
                testing.advance(86401)
                assert sent == ["ada"]
            """
        );

        Assert.True(Assert.Single(outcomes).HasPassed, outcomes[0].Traceback);
    }

    private static TestOutcome[] Run(string source)
    {
        const string Mail = """
            from typing import Any
            class Person(dict[str, Any]):
                name: str
            def send_mail(to, text=...): ...
            async def look_up(day): ...
            """;
        PythonTests tests = PythonTests.Compile(Imports + source, find: name => name switch
            {
                "rules" => new PythonModule(Rules, "rules.py"),
                "mail" => new PythonModule(Mail, "mail.pyi"),
                _ => null,
            });
        Assert.Empty(tests.Errors);
        return [.. tests.Run(new Limits { Fuel = 30_000_000 }, PythonHost.Default.WithVirtualTime())];
    }
}
