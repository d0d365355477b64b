namespace Iridium.Node.Hosting;

/// <summary>When an unreachable node may be removed without waiting for it to be heard again.</summary>
internal static class DeadProcessRule
{
    /// <summary>Only those who could go on alone decide, so that never two sides of a cut remove each other. Half of
    /// the members cannot know that; but a machine knows its own ports.</summary>
    /// <param name="members">Members that are part of the cluster for good: up, or about to leave.</param>
    /// <param name="unreachable">Those of them that cannot be reached.</param>
    public static bool MayRemove(PortAnswer answer, int members, int unreachable) => answer switch
    {
        PortAnswer.Refused => (members - unreachable) * 2 > members,
        PortAnswer.RefusedHere => (members - unreachable) * 2 >= members,
        _ => false,
    };
}
