namespace Iridium.Vm.Values;

/// <summary>Frequently called native functions that the VM executes inline when the arguments are plain data.</summary>
internal enum FastPath : byte
{
    None,
    ListAppend,
    Length,
    IsInstance,
    DictGet,
    SetAdd,
    NewException,
    NewString,
    Absolute,
    Minimum,
    Maximum,
    ListPop,
    NewInteger,
    NewRange,
    NewSuper,
    TypeOf,
    Next,
    GetAttribute,
    HasAttribute,
    GetName,
    Hash,
    Hasher,
    FindKey,
}
