namespace Iridium.Runtime.Execution;

/// <summary>
/// Orders the releases of Iridium, so that two can share a store and a cluster. The store, each message and each
/// version of a deployment name the oldest level that can use them. <c>docs/CONTRIBUTING.md</c> has the rules.
/// </summary>
internal static class Compatibility
{
    /// <summary>This release's level. After 1.0.0, each release but a patch raises it by one.</summary>
    public const int Level = 4;

    /// <summary>
    /// The oldest level that runs what this release compiles; 0 for all. Set it to <see cref="Level"/> when the
    /// compiler or the Python library begins to use a new instruction or native function.
    /// </summary>
    public const int OldestForImages = 0;

    public static string Describe(int needed) => $"a newer release of Iridium, with compatibility level {needed}";
}
