namespace Iridium.Vm.Values;

/// <summary>The reason that native code returned no value.</summary>
internal enum NativeOutcome : byte
{
    /// <summary>There is no result, as at the end of an iterator or for a missing member.</summary>
    Nothing,

    /// <summary>An exception was raised.</summary>
    Raised,

    /// <summary>Another callable must be called to produce the value.</summary>
    Deferred,

    /// <summary>The host's reply to a request is the value.</summary>
    HostRequested,

    /// <summary>A generator must be resumed, and the value is what it yields.</summary>
    Resumed,
}
