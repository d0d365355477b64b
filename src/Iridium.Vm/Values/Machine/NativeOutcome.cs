namespace Iridium.Vm.Values;

/// <summary>Why native code gave no value.</summary>
internal enum NativeOutcome : byte
{
    /// <summary>It did what was asked, and there is nothing: an iterator's end, a member that does not exist.</summary>
    Nothing,

    /// <summary>An exception was raised.</summary>
    Raised,

    /// <summary>Something else is to be called, and its result is the value.</summary>
    Deferred,

    /// <summary>The host is asked, and its reply is the value.</summary>
    HostRequested,

    /// <summary>A generator is to run until it yields, and what it yields is the value.</summary>
    Resumed,
}
