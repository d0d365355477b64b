namespace Iridium.Vm.Values;

/// <summary>What a name stands for among the sources that can be compiled at run time.</summary>
[Flags]
internal enum ModuleKind
{
    Missing = 0,
    Module = 1,

    /// <summary>The module can have submodules.</summary>
    Package = 2,

    /// <summary>The module belongs to the standard library.</summary>
    Library = 4,
}
