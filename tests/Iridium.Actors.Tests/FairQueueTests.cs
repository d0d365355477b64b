namespace Iridium.Actors.Tests;

[Trait("Category", "Core")]
public sealed class FairQueueTests
{
    private const int MaxCost = 1000;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    /// <remarks>This is the bound of start-time fair queuing, for every interval in which two parties wait.</remarks>
    [Theory, MemberData(nameof(Seeds))]
    public void Parties_that_wait_get_equal_shares_whenever_they_came_and_however_their_cost_is_told(int seed)
    {
        var random = new Random(seed);
        var queue = new FairQueue<int, (int Number, int LateCost, int Cost)>();
        int[] largest = [.. Enumerable.Range(0, 6).Select(_ => 1 + random.Next(MaxCost >> random.Next(8)))];
        int[] added = new int[6],
            taken = new int[6];
        // The least and the most by which one party has led another, relative to now, since both have been waiting.
        var leads = new (long Least, long Most)[6, 6];

        for (int step = 0; step < 3000; step++)
        {
            int party = random.Next(6);
            for (int burst = random.Next(100) == 0 ? random.Next(150) : random.Next(3) / 2; burst > 0; burst--)
            {
                int cost = 1 + random.Next(largest[party]);
                int late = random.Next(cost + 1);
                queue.Add(party, (added[party]++, late, cost), cost - late);
            }
            bool[] waits = [.. added.Zip(taken, (all, gone) => all > gone)];
            if (queue.Take() is not var (served, item))
            {
                Assert.DoesNotContain(true, waits);
                continue;
            }
            queue.Complete(served, item.LateCost);
            Assert.Equal(taken[served]++, item.Number);
            for (int one = 0; one < 6; one++)
            {
                for (int other = 0; other < one; other++)
                {
                    long gain = (served == one ? item.Cost : 0) - (served == other ? item.Cost : 0);
                    (long least, long most) = leads[one, other];
                    (least, most) = waits[one] && waits[other] ? (least + gain, most + gain) : (0, 0);
                    Assert.InRange(Math.Max(-least, most), 0, largest[one] + largest[other]);
                    leads[one, other] = (Math.Min(least, 0), Math.Max(most, 0));
                }
            }
        }
    }

    [Theory, MemberData(nameof(Seeds))]
    public void Each_item_leaves_once_and_in_order_and_none_waits_that_could_start(int seed)
    {
        var random = new Random(seed);
        var queue = new FairQueue<int, int>(maxOfParty: 2);
        List<int>[] waiting = [.. Enumerable.Range(0, 5).Select(_ => new List<int>())];
        int[] inFlight = new int[5];

        for (int item = 0; item < 3000; item++)
        {
            int party = random.Next(5);
            switch (random.Next(9))
            {
                case 0:
                    queue.Add(party, item, random.Next(MaxCost));
                    waiting[party].Add(item);
                    break;
                case 1:
                    queue.AddFirst(party, item, random.Next(MaxCost));
                    waiting[party].Insert(0, item);
                    break;
                case 2:
                    int recent = item - random.Next(10);
                    Assert.Equal(waiting[party].Remove(recent), queue.Remove(party, recent));
                    break;
                case 3 or 4 when queue.Take((one, _) => one != party) is var (served, taken):
                    Assert.NotEqual(party, served);
                    Assert.Equal(waiting[served][0], taken);
                    waiting[served].RemoveAt(0);
                    Assert.InRange(++inFlight[served], 1, 2);
                    break;
                case 3 or 4:
                    Assert.All(Enumerable.Range(0, 5), one =>
                        Assert.True(one == party || waiting[one].Count == 0 || inFlight[one] == 2)
                    );
                    break;
                case var _ when inFlight[party] > 0:
                    queue.Complete(party, random.Next(MaxCost));
                    inFlight[party]--;
                    break;
            }
            Assert.Equal((waiting.Sum(items => items.Count), inFlight.Sum()), (queue.Count, queue.InFlight));
            Assert.Equal((waiting[party].Count, inFlight[party]), (queue.WaitingOf(party), queue.InFlightOf(party)));
            Assert.Equal(waiting[party], queue.Waiting.Where(turn => turn.Party == party).Select(turn => turn.Item));
        }
    }

    [Theory, InlineData(1000, 100), InlineData(10, 10)]
    public void A_party_that_returns_after_a_costly_item_pays_for_it_up_to_the_largest_debt(int maxDebt, int passed)
    {
        var queue = new FairQueue<string, string>() { MaxDebt = maxDebt };
        queue.Add("costly", "costly", cost: 0);
        AddMany(queue, "cheap");
        queue.Complete(queue.Take()!.Value.Party, extraCost: 100);

        queue.Add("costly", "costly");

        Assert.Equal(passed, queue.TakeBatch(1000).IndexOf("costly"));
    }

    [Fact]
    public void A_party_that_was_held_back_has_saved_no_turns()
    {
        var queue = new FairQueue<string, string>();
        AddMany(queue, "held");
        AddMany(queue, "other");
        for (int turn = 0; turn < 100; turn++)
            queue.Complete(queue.Take((party, _) => party != "held")!.Value.Party);

        Assert.Equal(["held", "other", "held", "other"], queue.TakeBatch(4));
    }

    [Fact]
    public void A_batch_ends_at_its_cost_and_an_item_that_exceeds_it_goes_alone()
    {
        var queue = new FairQueue<string, int>();
        Array.ForEach([4, 6, 1, 50, 1], cost => queue.Add("acme", cost, cost));

        Assert.Equal(
            [
                [4, 6],
                [1],
                [50],
                [1],
            ],
            Enumerable.Range(0, 4).Select(_ => queue.TakeBatch(100, maxCost: 10))
        );
    }

    [Fact]
    public async Task A_semaphore_passes_over_a_party_that_has_paid_much_and_a_waiter_that_has_left()
    {
        var semaphore = new FairSemaphore<string>(permits: 1);
        using var patience = new CancellationTokenSource();
        var held = await semaphore.TakeAsync("costly");
        var costly = semaphore.TakeAsync("costly").AsTask();
        var gone = semaphore.TakeAsync("gone", patience.Token).AsTask();
        var cheap = Enumerable.Range(0, 5).Select(_ => semaphore.TakeAsync("cheap").AsTask()).ToList();

        await patience.CancelAsync();
        held.Charge(FairQueue.CostOf(rows: 10, bytes: 0));
        held.Dispose();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => gone);
        foreach (var next in cheap.Append(costly))
            (await next.WaitAsync(TestNode.Patience)).Dispose();
    }

    private static void AddMany(FairQueue<string, string> queue, string party)
    {
        for (int item = 0; item < 200; item++)
            queue.Add(party, party);
    }
}
