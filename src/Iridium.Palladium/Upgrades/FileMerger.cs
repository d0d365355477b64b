using Iridium.Palladium.Library.Modules.Files;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Merges the program's files with those that the new top-level code has written. The program's files are state, so
/// they are kept. A file that only the new version creates is added, as a new variable is.
/// </summary>
internal sealed class FileMerger(HeapMerge heaps)
{
    private readonly Heap _heap = Heap.Unlimited();

    /// <summary>Changes the fresh tree into the merged one. The program's tree is only read.</summary>
    public void Merge(FileSystem live, FileSystem fresh)
    {
        FileSystem? initial = FileSystem.Of(heaps.Baseline.Values);
        if (live.WorkingDirectory != initial?.WorkingDirectory)
            fresh.WorkingDirectory = live.WorkingDirectory;
        var pending = new Stack<(FileNode Live, FileNode Fresh, FileNode? Initial)>();
        pending.Push((live.Root, fresh.Root, initial?.Root));
        while (pending.TryPop(out (FileNode Live, FileNode Fresh, FileNode? Initial) next))
        {
            heaps.Structure.Runner.Charge(next.Live.Entries!.End + next.Fresh.Entries!.End);
            next.Fresh.Permissions = next.Live.Permissions;
            next.Fresh.Modified = next.Live.Modified;
            DropDeleted(next.Live, next.Fresh, next.Initial);
            foreach ((string name, Value entry) in DictObject.NamedIn(next.Live.Entries))
            {
                var kept = (FileNode)entry.Ref!;
                FileNode? other = next.Fresh.Find(name);
                if (kept.Entries is not null && other?.Entries is not null)
                {
                    pending.Push((kept, other, next.Initial?.Find(name)));
                    continue;
                }
                // A file that the new top-level code has opened becomes the program's file of that name.
                if (kept.Entries is null && other is { Entries: null })
                    heaps.Keep(other, kept);
                next.Fresh.Entries.Set(_heap, name, kept);
            }
        }
    }

    /// <summary>What the old top-level code created too, and the program no longer has, stays deleted.</summary>
    private void DropDeleted(FileNode live, FileNode fresh, FileNode? initial)
    {
        foreach ((string name, _) in DictObject.NamedIn(fresh.Entries).ToArray())
        {
            if (live.Find(name) is null && initial?.Find(name) is not null)
                fresh.Entries!.RemoveAt(_heap.Meter, fresh.Entries.Find(name));
        }
    }
}
