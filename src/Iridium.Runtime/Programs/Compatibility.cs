namespace Iridium.Runtime.Programs;

/// <summary>
/// Orders the releases of Iridium, so that two can share a store and a cluster. The store, each message and each
/// version of a deployment name the oldest level that can use them. <c>docs/CONTRIBUTING.md</c> has the rules.
/// </summary>
internal static class Compatibility
{
    /// <summary>This release's level. Each release but a patch raises it by one.</summary>
    public const int Level = 2;

    /// <summary>
    /// The oldest level that runs what this release compiles; 0 for all. Set it to <see cref="Level"/> when the
    /// compiler or the Python library begins to use a new instruction or native function.
    /// </summary>
    public const int OldestForImages = 0;

    /// <summary>The level that has added events, links, and the expiry of instances.</summary>
    public const int Events = 2;

    /// <summary>The level that has added the notices of changes. Live queries also work without them.</summary>
    public const int LiveQueries = 2;

    /// <summary>The level that has added rate limits.</summary>
    public const int RateLimits = 2;

    public static string Describe(int needed) => $"a newer release of Iridium, with compatibility level {needed}";
}
