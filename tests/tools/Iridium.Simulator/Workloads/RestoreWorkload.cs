using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>Writes to a diary, returns it to an earlier time while it is being read, and writes to it again.</summary>
internal sealed class RestoreWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Source = """
        log = []
        def add(item): log.append(item)
        def state(): return log
        """;

    /// <summary>The nodes' clocks agree with the store's only to about a second.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(2);

    private static readonly ProgramId Diary = ProgramId.Create("diaries", "diary");

    private string[] _kept = [];
    private string[] _later = [];

    public override Task SetUpAsync() => Clients.DeployAsync(Diary.Tenant, Diary.Name, Source);

    public override async Task RunAsync()
    {
        _kept = await AddAsync();
        await World.Timeline.DelayAsync(Margin);
        RestorePoint point = RestorePoint.AtTime(SimulatedProcess.Origin + Now);
        await World.Timeline.DelayAsync(Margin);
        await AddAsync();
        Task reading = WhileBusyAsync(2, ReadAsync);
        await RestoreAsync(point);
        _later = await AddAsync();
        await reading;
    }

    public override async Task CheckAsync()
    {
        string[] log = await Clients.CallOnceAsync<string[]>(Diary, "state");
        Check(
            log.Distinct().Count() == log.Length,
            Diary,
            $"Each call takes effect once, but it has {string.Concat(log)}."
        );
        // A point in time means little after a clock has jumped, or after the store has lost a part of the history.
        if (World.HasClockJumped || !World.Items.IsSafe(_kept[0]))
            return;
        Check(
            log.SequenceEqual([.. _kept, .. _later]),
            Diary,
            $"A restore keeps exactly the past, {string.Concat(_kept)}, and then {string.Concat(_later)} were added. "
                + $"But it has {string.Concat(log)}."
        );
    }

    /// <summary>A restore fails the calls that the program has accepted and not completed.</summary>
    private async Task ReadAsync()
    {
        try
        {
            await Clients.CallOnceAsync<string[]>(Diary, "state");
        }
        catch (ProgramRejectedException failure)
            when (failure.Message.Contains("was restored", StringComparison.Ordinal))
        {
            World.Log.Write("client", "has lost a call to the restore", Diary.Name);
        }
    }

    private async Task<string[]> AddAsync()
    {
        List<string> items = [];
        for (int count = Random.Next(1, 4); count > 0; count--)
        {
            items.Add(World.Items.Next());
            await Clients.CallOnceAsync<object?>(Diary, "add", items[^1]);
        }
        return [.. items];
    }

    /// <summary>No attempt is given up while its node lives, because it could still undo the later items.</summary>
    private async Task RestoreAsync(RestorePoint point)
    {
        TimeSpan began = Now;
        while (true)
        {
            SimulatedNode node = await Clients.PickNodeAsync();
            World.Log.Write($"{node}", "restores it", Diary.Name);
            Task restore = Clients.HandleOf(node, Diary).RestoreAsync(point);
            await Task.WhenAny(restore, node.Process.Ended);
            Exception? failure = restore.Exception?.InnerException;
            World.Log.Write($"{node}", $"restore: {restore.Status} {failure?.Message}", Diary.Name);
            bool mayBeGone = World.HasClockJumped || !World.Items.IsSafe(_kept[0]);
            bool isRefused = failure is ProgramRejectedException or ProgramNotFoundException;
            if (restore.IsCompletedSuccessfully || (mayBeGone && isRefused))
                return;
            if (failure is not null && !isRefused && !Clients.IsTransient(failure, began))
                await restore;
            await World.DelayAsync(0.1, 2);
        }
    }
}
