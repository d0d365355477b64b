namespace Iridium.Vm.Values;

/// <summary>How a user-defined class creates its instances.</summary>
internal enum Instantiation : byte
{
    /// <summary>Not determined yet.</summary>
    Unknown,

    /// <summary>The prelude calls <c>__new__</c> and <c>__init__</c>.</summary>
    General,

    /// <summary>The class inherits <c>__new__</c> from <c>object</c>.</summary>
    Object,

    /// <summary>
    /// The class inherits <c>__new__</c> from <c>dict</c>, and its <c>__init__</c> is a Python function.
    /// </summary>
    Dict,

    /// <summary>The class inherits <c>__new__</c> from <c>BaseException</c>.</summary>
    Exception,
}
