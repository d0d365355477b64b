using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Cluster;
using Iridium.Actors.Records;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;

namespace Iridium.Actors;

/// <summary>What durable programs find at every node.</summary>
/// <param name="Node">The node's alias.</param>
/// <param name="Address">The same node in this life of its process.</param>
internal sealed record DurableHost(
    ProgramStore Store, IridiumOptions Options, IEngine Engine, string Node, string Address)
{
    /// <summary>The node actor, through which programs speak to others.</summary>
    public IActorRef NodeActor { get; init; } = ActorRefs.Nobody;

    /// <summary>What programs start others of, once for all that are made of it.</summary>
    private static readonly ConditionalWeakTable<VerifiedImage, byte[]> Bytes = [];

    private readonly ImageCache _images = new(Options.Vm.Limits);

    /// <summary>Of Iridium, for records.</summary>
    public static string Version { get; } = typeof(DurableHost).Assembly.GetName().Version!.ToString(3);

    /// <summary>What no other process ever was.</summary>
    public static string AddressOf(UniqueAddress node) => $"{node.Address}#{node.Uid}";

    public static IEnumerable<string> Members(Cluster cluster) =>
        cluster.State.Members.Select(member => AddressOf(member.UniqueAddress));

    public VerificationResult Verify(ProgramFile program) => _images.Verify(program.ImageHash, program.Image);

    /// <summary>The image of a program, verified once for all programs here that are made of it.</summary>
    /// <exception cref="InvalidDataException">It is lost, or none that this version runs.</exception>
    public async Task<VerifiedImage> ImageOf(StoredProgram program)
    {
        string hash = Convert.ToHexString(program.Definition.Image.Span);
        if (_images.Find(hash) is { } known) return known;
        VerificationResult verification = _images.Verify(hash, await Store.ImageOf(program));
        if (!verification.Accepted) throw new InvalidDataException(verification.Error.Message);
        return verification.Image;
    }

    /// <summary>A program as it was saved, or as it begins.</summary>
    public DurableRun NewRun(ActorSystem system, StoredProgram program, VerifiedImage image, Saved? saved)
    {
        var file = new ProgramFile(program.Definition.File, Bytes.GetValue(image, one => one.ToBytes()))
        {
            Module = program.Definition.Module,
        };
        var others = new OtherPrograms(system, NodeActor, file, subscriber: null, program.Name)
        {
            Prefix = program.Identity[..12], Identity = program.Identity,
        };
        return new DurableRun(program.Definition, image, saved, Options.Host, others);
    }

    /// <summary>A copy of a program to go back and forward in.</summary>
    /// <param name="reached">The instructions that it has told last.</param>
    /// <exception cref="InvalidDataException">A record is damaged.</exception>
    public async Task<ProgramHistory> HistoryOf(ActorSystem system, StoredProgram program, long reached = 0)
    {
        VerifiedImage image = await ImageOf(program);
        return new ProgramHistory(
            saved => NewRun(system, program, image, saved), await Store.EventsOf(program), reached, Engine);
    }
}
