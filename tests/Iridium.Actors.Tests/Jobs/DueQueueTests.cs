using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Jobs;

[Trait("Category", "Core")]
public sealed class DueQueueTests
{
    private readonly DueQueue _queue = new();

    [Fact]
    public void A_tenant_has_reserved_activations_while_another_holds_all_others()
    {
        _queue.Add(Programs("busy", 0, 400), now: 0);
        Assert.Equal(DueQueue.MaxWaking, TakeAll().Count);

        _queue.Add(Programs("quiet", 1000, 20), now: 0);

        Assert.Equal(Programs("quiet", 1000, DueQueue.ReservedPerTenant), TakeAll());
    }

    [Fact]
    public void A_backlog_is_read_as_fast_as_it_is_woken_and_each_program_is_woken_once()
    {
        DueProgram[] backlog = Programs("busy", 0, 2200);
        List<DueProgram> woken = [];
        int read = 0;
        _queue.StartPasses(["busy"]);

        while (woken.Count < backlog.Length)
        {
            while (_queue.TakeRead() is { } next)
            {
                DueProgram[] page = [.. backlog.Skip((int)(next.After?.Instance + 1 ?? 0)).Take(DueQueue.Page)];
                read += page.Length;
                _queue.AddPage(next, page, now: 0);
            }
            Assert.InRange(read - woken.Count, 1, DueQueue.Page + DueQueue.MaxWaking);
            List<DueProgram> taken = TakeAll();
            taken.ForEach(program => _queue.Woken(program, isActive: true, now: 0));
            woken.AddRange(taken);
        }

        Assert.Equal(backlog, woken);
        Assert.Null(_queue.TakeRead());
    }

    [Fact]
    public void A_program_that_did_not_activate_is_tried_again_after_a_second()
    {
        DueProgram[] stuck = Programs("acme", 0, 1);
        _queue.Add(stuck, now: 0);
        _queue.Woken(_queue.TakeProgram()!.Value, isActive: false, now: 0);

        _queue.Add(stuck, now: 999);
        Assert.Empty(TakeAll());
        _queue.Add(stuck, now: 1000);
        Assert.Equal(stuck, TakeAll());
    }

    private static DueProgram[] Programs(string tenant, int first, int count) =>
        [
            .. Enumerable
                .Range(first, count)
                .Select(number => new DueProgram(ProgramId.Create(tenant, "app", $"{number}"), number, default)),
        ];

    private List<DueProgram> TakeAll()
    {
        List<DueProgram> taken = [];
        while (_queue.TakeProgram() is { } program)
            taken.Add(program);
        return taken;
    }
}
