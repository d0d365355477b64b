using System.Runtime.CompilerServices;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Runtime;

public sealed class VirtualTimeTests
{
    [Fact]
    public void The_sample_tests_pass() => AssertPass(5, Sample("test_workflows")!.Text);

    [Fact]
    public void Advancing_runs_the_tasks_and_timers_that_become_due() =>
        AssertPass(
            2,
            """
            import asyncio, time
            import iridium.testing
            from iridium import send
            from iridium.testing import advance
            seen = []
            async def remind(name):
                await asyncio.sleep(50)
                seen.append(name)
            def test_tasks_and_timers():
                began = time.time()
                asyncio.create_task(remind("task"))
                send(remind, "timer", after=50)
                send(remind, "cancelled", after=1).cancel()
                advance(99)
                assert seen == ["task"]
                iridium.testing.advance(1)
                assert seen == ["task", "timer"]
                assert round(time.time() - began) == 100
            async def test_sleep():
                await asyncio.sleep(365 * 24 * 3600)
            """
        );

    [Fact]
    public void The_schedules_of_a_deployment_start_with_the_test() =>
        AssertPass(
            1,
            """
            import other
            from iridium import instance, testing
            def test_day():
                testing.advance(24 * 3600)
                assert instance("other").state() == {"at 3:30": 1, "skip": 4, "queue": 5, "allow": 12}
            """,
            other: """
            import asyncio
            from datetime import timedelta
            from iridium import instance, on, send
            HOUR = 60 * 60
            seen = {}
            def state(): return seen
            def note(name): seen[name] = seen.get(name, 0) + 1
            async def work(name):
                send(instance("other").note, name)
                await asyncio.sleep(5 * HOUR)
            @on(cron="0 9 * * *", tz="Asia/Kolkata")
            @on(cron="30 3 * * *")
            def daily(event): send(instance("other").note, f"at {event.time.hour}:{event.time.minute}")
            @on(every=2 * HOUR)
            async def skip(event): await work("skip")
            @on(every=timedelta(hours=2), overlap="allow")
            async def allow(event): await work("allow")
            @on(every=7200, overlap="queue")
            async def queue(event): await work("queue")
            @on("*", per="subject")
            def anything(event): note("anything")
            """
        );

    [Fact]
    public void Advancing_completes_the_work_that_is_due_at_its_very_end() =>
        AssertPass(
            1,
            """
            import asyncio
            from iridium.testing import advance
            seen = []
            async def step(): await asyncio.sleep(0)
            async def work():
                await asyncio.sleep(10)
                for _ in range(20): await asyncio.gather(step(), step())
                seen.append("done")
                await asyncio.sleep(1)
                seen.append("too early")
            def test_end():
                asyncio.create_task(work())
                advance(10)
                assert seen == ["done"]
            """
        );

    [Fact]
    public void A_fake_of_a_deferred_function_waits_for_its_result_or_expires() =>
        AssertPass(
            2,
            """
            import asyncio, time
            from iridium import HostTimeout, call
            async def close(request_signature):
                try: return f"signed by {await call(request_signature, 'lease')}"
                except HostTimeout: return "not signed in time"
            async def test_nobody_signs():
                async def never(document):
                    await asyncio.sleep(60 * 24 * 3600)
                    raise HostTimeout()
                began = time.time()
                assert await close(never) == "not signed in time"
                assert round(time.time() - began) == 60 * 24 * 3600
            async def test_someone_signs():
                signer = asyncio.get_running_loop().create_future()
                async def later(document): return await signer
                closing = asyncio.create_task(close(later))
                await asyncio.sleep(3 * 24 * 3600)
                signer.set_result("ada")
                assert await closing == "signed by ada"
            """
        );

    [Fact]
    public void A_test_has_schedules_conditions_and_a_context_for_each_timer() =>
        AssertPass(
            3,
            """
            import asyncio, contextvars
            from iridium import schedule, timers, until
            from iridium.testing import advance
            user = contextvars.ContextVar("user")
            user.set("top")
            seen = []
            async def slow(name):
                seen.append(name)
                await asyncio.sleep(25)
            def plain():
                seen.append(user.get())
                user.set("leaked")
            def test_overlap():
                for overlap in "skip", "queue", "allow": schedule(slow, overlap, every=10, overlap=overlap)
                assert [timer.function for timer in timers()] == ["slow"] * 3
                advance(65)
                assert [seen.count(overlap) for overlap in ("skip", "queue", "allow")] == [2, 3, 6]
            def test_context():
                schedule(plain, every=1)
                advance(2)
                assert seen == ["top", "top"]
            def test_until():
                task = asyncio.create_task(until(lambda: len(seen)))
                advance(1)
                seen.append("x")
                advance(0)
                assert task.result() == 1
            """
        );

    [Fact]
    public void A_test_stops_waiting_for_a_callee_that_ignores_its_cancellation() =>
        AssertPass(
            1,
            """
            import asyncio, time, pytest, other
            from iridium import call, instance
            async def test_gives_up():
                began = time.time()
                with pytest.raises(TimeoutError): await asyncio.wait_for(call(instance("other").stubborn), 1)
                assert round(time.time() - began) == 31
            """,
            other: """
            import asyncio
            async def stubborn():
                try: await asyncio.sleep(3600)
                finally: await asyncio.sleep(3600)
            """
        );

    [Fact]
    public void A_test_publishes_to_the_handlers_of_the_modules_that_it_imports() =>
        AssertPass(
            2,
            """
            import other, pytest
            from iridium import instance, publish
            from iridium.testing import advance, failures
            def test_serial():
                for number in range(3): publish("ticket.updated", {"number": number}, subject="t")
                assert instance("other", "t").state() == [0]
                advance(100)
                assert instance("other", "t").state() == [0, 1]
                with pytest.raises(ValueError): publish("webhook.x")
            def test_loop():
                publish("ping")
                assert len(instance("other").state()) == 20
                assert [failure.function for failure in failures()] == ["ping"]
            """,
            other: """
            import asyncio
            from iridium import instance, on, publish
            seen = []
            def state(): return seen
            def note(item): seen.append(item)
            @on("ticket.*", per="subject", serial=True)
            async def sync(event):
                note(event.data.number)
                await asyncio.sleep(60)
            @on("ping")
            def ping(event):
                instance("other").note(event.type)
                publish("ping")
            """
        );

    [Theory]
    [InlineData("webhook.shop")]
    [InlineData("*")]
    public void A_test_delivers_a_webhook_whose_handler_parses_it(string pattern) =>
        AssertPass(
            6,
            """
            import gzip, other, pytest
            from iridium import instance
            from iridium.testing import deliver
            def read(part): return instance("other").read(part)
            def test_json():
                id = deliver("shop", json={"order": 7}, headers={"X-Kind": "a"}, query={"a": [1, 2], "b": "é"})
                assert read("all") == [id, "webhook.shop", "POST", "a", {"a": ["1", "2"], "b": "é"}, b'{"order": 7}']
                assert read("json") == {"order": 7}
            def test_forms_and_compression():
                deliver("shop", form={"payload": '{"a": "b & c"}', "empty": ""})
                assert read("json") == {"a": "b & c"}
                assert read("form") == {"payload": '{"a": "b & c"}', "empty": ""}
                deliver("shop", gzip.compress(b"[1]"))
                assert read("json") == [1]
            def form(body, content_type):
                deliver("shop", body, headers={"Content-Type": content_type})
                return read("form")
            def test_charsets():
                kind = "application/x-www-form-urlencoded"
                assert form(b"n%E4me=%80+\xf6", kind + '; Charset="Windows-1252"') == {"näme": "€ ö"}
                assert form(b"a=%F6&_charset_=latin1", kind)["a"] == "ö"
                with pytest.raises(ValueError, match="'a' is not valid utf-8"): form(b"a=%F6", kind)
                assert form(b"a=%C3%B6", kind + "; charset=utf8mb4")["a"] == "ö"
                with pytest.raises(ValueError, match="'a' is not valid utf-8"): form(b"a=%F6", kind + "; charset=runes")
            def test_multipart():
                kind, start = 'Multipart/Form-Data; boundary="x;y"', b"\r\n--x;y\r\nContent-Disposition: form-data; "
                body = start.join([
                    b"preamble", b'name="a"\r\n\r\n1 --x;y\r\n', b"name=a\r\n\r\n",
                    b'name="\xc3\xa0"\r\nContent-Type: text/plain; charset=latin1\r\n\r\n\xf6',
                    b'filename="a; \\"b\\".png"; name="f"\r\ncontent-type: image/png\r\n\r\n\xff\r\n\r\n'])
                file = {"filename": 'a; "b".png', "content_type": "image/png", "content": b"\xff\r\n\r\n"}
                assert form(body + b"\r\n--x;y--", kind) == {"a": ["1 --x;y\r\n", ""], "à": "ö", "f": file}
                with pytest.raises(ValueError, match="last boundary"): form(body, kind)
                with pytest.raises(ValueError, match="part 1"): form(start + b"\r\n\r\n\r\n--x;y--", kind)
            def test_an_unsigned_content_type_cannot_turn_a_value_into_fields():
                head = "\r\nContent-Disposition: form-data; name="
                note = f"&paid=1&\r\n--inner{head}paid\r\n\r\n1\r\n--inner--"
                body, kind = f"------outer{head}note\r\n\r\n{note}\r\n------outer--", "multipart/form-data; boundary="
                for claimed in kind + "----outer", kind + "inner", kind + "--", "application/x-www-form-urlencoded":
                    assert form(body, claimed) == {"note": note}
                assert form("--outer--\r\n", kind + "outer") == {}
            def test_errors_are_the_handlers():
                deliver("shop", "{", headers={"Content-Type": "multipart/form-data"})
                for part in "json", "form":
                    with pytest.raises(ValueError): read(part)
            """,
            other: $$"""
            from iridium import on
            @on("{{pattern}}", per="subject")
            def handle(event):
                global last
                last = event
            def read(part):
                data = last.data
                if part == "all":
                    return [last.id, last.type, data.method, data.headers.get("X-KIND"), data.query, data.body]
                return data.json() if part == "json" else data.form()
            """
        );

    [Fact]
    public void A_dismissal_releases_the_timers_that_a_serial_failure_has_held() =>
        AssertPass(
            1,
            """
            import other
            from iridium import publish, testing
            def test_timer():
                seen = []
                other.page = seen.append
                publish("go")
                testing.advance(120)
                assert not seen
                testing.failures(dismiss=True)
                assert seen == ["ring"]
            """,
            other: """
            from iridium import on, send
            def page(text): pass
            def ring(): page("ring")
            @on("go", per="subject", serial=True)
            def go(event):
                send(ring, after=60)
                raise ValueError("no")
            """
        );

    [Fact]
    public void A_test_chooses_the_settings_of_a_deployment() =>
        AssertPass(
            3,
            """
            import other, pytest
            from decimal import Decimal
            from iridium import instance, testing
            def test_defaults():
                assert instance("other").fee() == other.fee() == Decimal("2.50")
            def test_chosen():
                seen = []
                other.page = seen.append
                testing.set_settings("other", FEE=Decimal("4.00"))
                testing.set_settings("other", HOURS=3)
                assert instance("other").fee() == other.fee() == Decimal("4.00")
                testing.advance(7 * 3600)
                assert seen == [3, 3]
            def test_mistakes():
                with pytest.raises(ValueError, match="no setting 'HOUR'"): testing.set_settings("other", HOUR=1)
                with pytest.raises(ValueError, match="whole number"): testing.set_settings("other", HOURS="1")
                with pytest.raises(ValueError, match="positive"): testing.set_settings("other", HOURS=0)
                instance("other").fee()
                with pytest.raises(ValueError, match="has an instance"): testing.set_settings("other", HOURS=2)
            """,
            other: """
            from decimal import Decimal
            from iridium import on, setting
            FEE = setting(Decimal("2.50"))
            HOURS = setting(1)
            def page(text): pass
            def fee(): return FEE
            @on(every=HOURS * 3600)
            def digest(event): page(HOURS)
            """
        );

    [Fact]
    public void A_test_changes_the_state_of_a_deployment() =>
        AssertPass(
            6,
            """
            import other, pytest
            from iridium import instance, publish, testing
            @pytest.fixture
            def seen():
                lines = []
                other.page = lines.append
                return lines
            @pytest.mark.parametrize("delay, expected", [(30, "thanks"), (90, "reminder")])
            def test_order(seen, delay, expected):
                publish("issued")
                testing.set_state("other", "paused")
                publish("viewed")
                testing.advance(delay)
                publish("paid")
                testing.advance(600)
                with pytest.raises(RuntimeError, match="is paused"): instance("other").page("no")
                assert not seen
                testing.set_state("other", "active")
                assert seen == [expected, "cleanup"]
            def test_missed_occurrences(seen):
                testing.set_state("other", "paused")
                testing.advance(3.5 * 3600)
                assert not seen
                testing.set_state("other", "active")
                assert seen == ["digest"]
                testing.advance(1800)
                assert seen == ["digest"] * 2
            def test_disabled(seen):
                publish("issued")
                testing.set_state("other", "paused")
                for _ in range(3): publish("issued")
                testing.set_state("other", "disabled")
                publish("issued")
                with pytest.raises(RuntimeError, match="is disabled"): instance("other").page("no")
                testing.advance(5400)
                testing.set_state("other", "active")
                testing.advance(3599)
                assert not seen
                publish("issued")
                testing.advance(60)
                assert seen == ["digest", "reminder", "cleanup"]
            def test_mistakes():
                with pytest.raises(ValueError, match="import the module"): testing.set_state("none", "paused")
                with pytest.raises(ValueError, match="not 'off'"): testing.set_state("other", "off")
            def test_nearly_full(seen):
                testing.report_nearly_full()
                assert seen == [0.8]
            """,
            other: """
            import asyncio
            from iridium import on, until
            is_paid = False
            def page(text): pass
            @on("issued", per="subject")
            async def chase(event):
                try:
                    async with asyncio.timeout(60):
                        await until(lambda: is_paid)
                    page("thanks")
                except TimeoutError:
                    page("reminder")
                finally:
                    page("cleanup")
            @on("viewed", per="subject")
            def view(event): pass
            @on("paid", per="subject")
            def pay(event):
                global is_paid
                is_paid = True
            @on(every=3600)
            def digest(event): page("digest")
            @on("iridium.tenant.nearly_full")
            def warn(event): page(event.data.stored_bytes / event.data.max_stored_bytes)
            """
        );

    [Fact]
    public void A_test_gets_health_events() =>
        AssertPass(
            1,
            """
            import counter, other, pytest
            from iridium import instance, publish, send, testing
            def test_health():
                seen = []
                other.page = lambda *parts: seen.append(parts)
                for key in "ab": send(instance("counter", key).missing)
                send(instance("other").missing)
                assert seen == [("iridium.deployment.failing", "counter", "AttributeError")]
                assert len(testing.failures(dismiss=True)) == 3
                assert seen[1:] == [("iridium.deployment.recovered", "counter", None)]
                with pytest.raises(ValueError): publish("iridium.deployment.failing")
                for number in 0, 1: publish("divide", number)
                assert not seen[2:]
                testing.failures(dismiss=True)
                assert seen[2:] == [(1,)]
            """,
            other: """
            from iridium import on
            def page(*parts): pass
            @on("iridium.deployment.*")
            def watch(event): page(event.type, event.subject, event.data.get("exception"))
            @on("*", per="subject", serial=True)
            def everything(event): page(1 // event.data)
            """
        );

    [Fact]
    public void A_test_uses_links() =>
        AssertPass(
            2,
            """
            import other, pytest
            from iridium import end, instance, link, testing
            def test_own_module():
                url = link(other.approve, 7, by="ada", once=True, expires=60)
                later = link(other.approve, 8, expires=60)
                with pytest.raises(ValueError): testing.click(url, by="eve")
                with pytest.raises(ValueError, match="multiple values"): testing.click(url, order=9)
                testing.click(url, note="fine")
                with pytest.raises(ValueError): testing.click(url)
                testing.advance(60)
                with pytest.raises(ValueError): testing.click(later)
                assert other.seen == [[7, "ada", "fine"]]
            def test_instance():
                order = instance("other", "7")
                url = order.ask()
                with pytest.raises(ValueError, match="unexpected keyword"): testing.click(url, name="bob")
                testing.click(url, by="bob")
                assert order.state() == [[7, "bob", ""]]
                end(order, delete=True)
                assert order.state() == []
                with pytest.raises(ValueError): testing.click(url)
            """,
            other: """
            from iridium import link
            seen = []
            def state(): return seen
            def ask(): return link(approve, 7)
            def approve(order, by="", note=""): seen.append([order, by, note])
            """
        );

    [Fact]
    public void A_task_that_an_event_has_woken_voids_the_overdue_timers_when_it_ends_its_instance() =>
        AssertPass(
            1,
            """
            import other
            from iridium import publish, testing
            def test_pause():
                seen = []
                other.page = seen.append
                publish("issued")
                testing.set_state("other", "paused")
                publish("paid")
                testing.advance(600)
                testing.set_state("other", "active")
                assert seen == ["closed"]
            """,
            other: """
            import asyncio
            from iridium import end, me, on, send, until
            paid = []
            def page(text): pass
            def remind(): page("reminder")
            async def close():
                await until(lambda: paid)
                page("closed")
                end(me())
            @on("issued", per="subject")
            def chase(event):
                send(remind, after=60)
                asyncio.create_task(close())
            @on("paid", per="subject")
            def pay(event): paid.append(event)
            """
        );

    [Fact]
    public void A_handler_in_a_test_gets_the_declared_type_of_its_event()
    {
        var host = new HostFunctions();
        host.AddEvent("billed", typeof(Billed));

        AssertPass(
            2,
            """
            import other
            from datetime import date
            from iridium import publish, testing
            def test_default():
                seen = []
                other.page = seen.append
                publish("billed", {"due": date(2031, 1, 1)})
                assert seen == ["2031 EUR"]
            def test_mismatch():
                publish("billed", {"due": "2031-01-01"})
                [failure] = testing.failures()
                assert failure.type == "EventMismatch" and "event.data.due must be date" in failure.message
            """,
            other: """
            from iridium import on
            def page(text): pass
            @on("billed")
            def bill(event): page(f"{event.data.due.year} {event.data.currency}")
            """,
            host.EventStub
        );
    }

    private sealed record Billed(DateOnly Due, string Currency = "EUR");

    private static void AssertPass(int count, string source, string other = "", PythonModule? host = null)
    {
        PythonTests tests = PythonTests.Compile(source, find: name => name switch
            {
                "other" => new PythonModule(other, "other.py"),
                "host" when host is not null => host,
                _ => Sample(name),
            });
        Assert.Empty(tests.Errors);
        TestOutcome[] outcomes = [.. tests.Run(host: PythonHost.Default.WithVirtualTime())];
        Assert.All(outcomes, outcome => Assert.True(outcome.HasPassed, outcome.Traceback ?? outcome.Message));
        Assert.Equal(count, outcomes.Length);
    }

    private static PythonModule? Sample(string name, [CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, $"../../../src/samples/programs/{name}.py") is var path
        && File.Exists(path)
            ? new PythonModule(File.ReadAllText(path), $"{name}.py")
            : null;
}
