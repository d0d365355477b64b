using Akka.Actor;
using Akka.Persistence;
using Iridium.Actors.Records;

namespace Iridium.Actors;

/// <summary>Uses journal and snapshots once. The first time takes a second in a process, for which a program that
/// comes from another node should not wait.</summary>
internal sealed class WarmUpActor : ReceivePersistentActor
{
    public WarmUpActor(ProgramStore store)
    {
        (JournalPluginId, SnapshotPluginId) = (StoreConfig.Journal, StoreConfig.Snapshots);
        Recover<RecoveryCompleted>(_ => Persist(new Record { Mark = new Mark() }, _ => SaveSnapshot(new Saved())));
        CommandAny(saved =>
        {
            _ = store.RemoveRecords(PersistenceId);
            Context.Stop(Self);
        });
    }

    public override string PersistenceId { get; } = $"warm-up {Guid.NewGuid():N}";
}
