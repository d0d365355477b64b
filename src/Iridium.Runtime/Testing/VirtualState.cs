namespace Iridium.Runtime.Testing;

/// <summary>The state of a deployment in a <see cref="VirtualCluster"/>. Each means what it does on a node.</summary>
internal enum VirtualState
{
    Active,
    Paused,
    Disabled,
}
