using Iridium.Palladium.Library.Modules.Files;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>What the steps of an upgrade before the merge do with the files that a program has written.</summary>
internal sealed class WrittenFiles(ValueMachine live, UpgradeRunner runner)
{
    /// <summary>Counts copying and comparing files against the fuel of the upgrade.</summary>
    private const int BytesPerFuel = 128;

    /// <summary>Gives another machine copies of the files that it lacks. The merge replaces them again.</summary>
    public void LendTo(ValueMachine other)
    {
        if (FileSystem.Of(live) is not { } files)
            return;
        var heap = Heap.Unlimited();
        other.Meter.BeginStep();
        var pending = new Stack<(FileNode From, FileNode To)>([(files.Root, FileSystem.Create(other).Root)]);
        while (pending.TryPop(out (FileNode From, FileNode To) next))
        {
            foreach ((string name, Value entry) in runner.Named(next.From.Entries))
            {
                var original = (FileNode)entry.Ref!;
                FileNode? copy = next.To.Find(name);
                if (copy is null)
                {
                    runner.Charge(original.Content.Length / BytesPerFuel);
                    copy = Copy(heap, original);
                    next.To.Entries!.Set(heap, name, copy);
                    heap.Meter.TakeDebt();
                }
                if (original.Entries is not null && copy.Entries is not null)
                    pending.Push((original, copy));
            }
        }
    }

    /// <summary>Warns about each file that makes the upgraded program differ from a new instance.</summary>
    public void Review(ValueMachine fresh, ValueMachine baseline, ReportBuilder report)
    {
        if (FileSystem.Of(live) is not { } files)
            return;
        var pending = new Stack<Place>([
            new(
                "",
                files.Root,
                FileSystem.Of(fresh)?.Root,
                FileSystem.Of(baseline)?.Root,
                Mounts.RootOf(fresh),
                Mounts.RootOf(live)
            ),
        ]);
        while (pending.TryPop(out Place? place))
        {
            foreach ((string name, Value entry) in runner.Named(place.Live.Entries))
            {
                runner.Charge(place.Path.Length / 16);
                Place child = place.Child(name, (FileNode)entry.Ref!);
                // Nothing can conflict with what lies below a name that the new version does not have.
                if (child.Fresh is not null || child.NewMount is not null)
                    pending.Push(child);
            }
            if (place.Live.Entries is not null)
                continue;
            if (place is { NewMount: not null, OldMount: null })
                report.Warnings.Add(
                    $"The program has written '{place.Path}', which hides the new version's file of that name. "
                        + "Remove it in a migration to use the new one."
                );
            else if (IsWrittenDifferently(place))
                report.Warnings.Add(
                    $"The new top-level code writes '{place.Path}' differently, but the program keeps its own file. "
                        + "Write it in a migration to change it."
                );
        }
    }

    private bool IsWrittenDifferently(Place place)
    {
        if (place is not { Fresh: { } fresh, Initial: { } initial })
            return false;
        runner.Charge(fresh.Content.Length / BytesPerFuel);
        return !fresh.Content.SequenceEqual(initial.Content);
    }

    private static FileNode Copy(Heap heap, FileNode original)
    {
        if (original.Entries is not null)
            return FileNode.NewDirectory(heap, original.Permissions, original.Modified);
        FileNode copy = FileNode.NewFile(heap.Meter, original.Permissions, original.Modified);
        copy.TryWrite(heap.Meter, 0, original.Content);
        return copy;
    }

    /// <summary>What the program, the new and the old top-level code, and the two versions have at one path.</summary>
    private sealed record Place(
        string Path,
        FileNode Live,
        FileNode? Fresh,
        FileNode? Initial,
        MountedFile? NewMount,
        MountedFile? OldMount
    )
    {
        public Place Child(string name, FileNode live) =>
            new(
                $"{Path}/{name}",
                live,
                Fresh?.Find(name),
                Initial?.Find(name),
                NewMount?.Find(name),
                OldMount?.Find(name)
            );
    }
}
