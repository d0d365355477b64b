namespace Iridium.MultiNode;

/// <summary>Stories that run after all others, because they measure time or load the whole machine.</summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
