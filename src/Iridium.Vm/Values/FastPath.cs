namespace Iridium.Vm.Values;

/// <summary>Native functions that are called so often that the machine does their work itself, if the arguments are plain.</summary>
internal enum FastPath : byte
{
    None, Append, Length, IsInstance, DictGet, SetAdd, NewException, NewString, Absolute, Minimum, Maximum,
}
