using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Tests.Events;

[Trait("Category", "Core")]
public sealed class InboxMachineTests : IInboxHost
{
    private static readonly InboxQueue Ticket = new(new ProgramId("acme", "app/a"));

    private readonly List<string> _effects = [];
    private readonly InboxMachine _machine;
    private InboxChange? _change;

    public InboxMachineTests() => _machine = new InboxMachine(this);

    long IInboxHost.Generation => 0;

    [Fact]
    public void Events_are_sent_one_at_a_time_and_the_next_read_starts_at_their_page()
    {
        Open(PageOf(1, 7, 8));
        Expect("send 7");
        _machine.OnAnswer(Ticket, new Accepted());
        _machine.Nudge(Ticket);
        Expect("send 8");

        _machine.OnAnswer(Ticket, new Accepted());

        Expect("read app/a from 7");
    }

    [Fact]
    public void After_a_deploy_a_queue_is_read_from_its_start()
    {
        Open(PageOf(1, 7));
        _machine.OnAnswer(Ticket, new Accepted());
        _machine.Nudge(Ticket);
        _effects.Clear();

        _machine.OnRead(Ticket, PageOf(2, 9));

        Expect("read app/a from 0");
    }

    [Fact]
    public void A_row_whose_handlers_another_node_has_chosen_ends_its_page()
    {
        InboxPage page = PageOf(1, 7, 8);
        Open(page with { Rows = [page.Rows[0] with { Routing = page.Rows[0].Routing + 1 }, page.Rows[1]] });

        _machine.OnAnswer(Ticket, new Accepted());

        Expect("send 7", "read app/a from 0");
    }

    [Fact]
    public void After_a_choice_the_earlier_events_of_its_page_are_read_again()
    {
        Open(PageOf(2, 7, 8));
        _machine.OnAnswer(Ticket, new Accepted());
        _machine.OnAnswer(Ticket, new OnOtherVersion(1));

        _machine.OnWritten(Ticket, _change!, isApplied: true);

        Expect("send 7", "send 8", "Choose", "read app/a from 7");
    }

    [Fact]
    public void The_first_published_event_of_a_deployment_needs_no_read()
    {
        _machine.OnPublished(PageOf(1, 7));

        Expect("send 7");
    }

    [Fact]
    public void A_row_that_was_woken_during_its_refusal_is_read_again()
    {
        Open(PageOf(1, 7));
        _machine.OnAnswer(Ticket, new Busy("no") { WakesEvents = true });
        _machine.OnWritten(Ticket, _change!, isApplied: false);
        _machine.OnPaused(Ticket);

        Expect("send 7", "Postpone", "pause", "read app/a from 7");
    }

    [Fact]
    public void A_flood_of_events_holds_up_neither_notices_nor_other_tenants()
    {
        bool[] taken =
        [
            .. from deployment in "abcde"
            from key in Enumerable.Range(0, InboxMachine.MaxWaiting + 1)
            select _machine.Nudge(new InboxQueue(new ProgramId("acme", $"{deployment}/{key}"))),
        ];
        Assert.Equal((InboxMachine.MaxOfTenant, 5), (_effects.Count, taken.Count(isTaken => !isTaken)));
        _effects.Clear();

        _machine.Nudge(Ticket with { Notice = "call" });
        _machine.Nudge(new InboxQueue(new ProgramId("other", "rules")));

        Expect("read app/a from 0", "read rules from 0");
    }

    [Fact]
    public void Tenants_take_turns_with_large_payloads()
    {
        InboxQueue[] queues =
        [
            .. from tenant in "abcde"
            from key in "12"
            select new InboxQueue(new ProgramId($"{tenant}", $"{tenant}{key}"), "watch"),
        ];
        Array.ForEach(queues, queue => _machine.Nudge(queue));
        _effects.Clear();

        foreach (InboxQueue queue in queues)
            _machine.OnRead(
                queue,
                new InboxPage([new(queue.Target, "watch", InboxKind.Watch, 1, 0) { Payload = null }])
            );
        Expect("large a1", "large b1", "large c1", "large d1");
        _machine.OnFailed(queues[0]);

        Expect("end", "large e1");
    }

    [Fact]
    public void A_tenant_has_one_large_payload_however_many_deployments_it_has()
    {
        InboxQueue[] queues =
        [
            new(new ProgramId("acme", "a")),
            new(new ProgramId("acme", "b")),
            new(new ProgramId("acme", "c"), "watch"),
        ];
        foreach (InboxQueue queue in queues)
        {
            _machine.Nudge(queue);
            _machine.OnRead(queue, new InboxPage([new(queue.Target, "key", InboxKind.Watch, 1, 0) { Payload = null }]));
        }

        Assert.Single(_effects, effect => effect.StartsWith("large", StringComparison.Ordinal));
    }

    void IInboxHost.Read(InboxQueue queue, long from, bool isLarge) =>
        _effects.Add(isLarge ? $"large {queue.Target.Name}" : $"read {queue.Target.Name} from {from}");

    void IInboxHost.Send(InboxQueue queue, InboxRow row, InboxPage page) => _effects.Add($"send {row.Position}");

    void IInboxHost.Write(InboxQueue queue, InboxChange change)
    {
        _change = change;
        _effects.Add(change.GetType().Name);
    }

    void IInboxHost.Pause(InboxQueue queue, TimeSpan delay) => _effects.Add("pause");

    void IInboxHost.End(InboxQueue queue, bool hasProgressed) => _effects.Add("end");

    private static InboxPage PageOf(int version, params long[] positions)
    {
        var subscriber = new Subscriber("app", version, []);
        return new InboxPage(
            [
                .. positions.Select(position => new InboxRow(Ticket.Target, "", InboxKind.Event, position, 0)
                {
                    Position = position,
                    Routing = subscriber.Routing,
                }),
            ],
            subscriber
        );
    }

    private void Open(InboxPage page)
    {
        _machine.Nudge(Ticket);
        _effects.Clear();
        _machine.OnRead(Ticket, page);
    }

    private void Expect(params string[] effects)
    {
        Assert.Equal(effects, _effects);
        _effects.Clear();
    }
}
