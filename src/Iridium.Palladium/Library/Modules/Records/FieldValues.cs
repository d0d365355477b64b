using System.Runtime.CompilerServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Records;

/// <summary>Room on the stack for the fields of one record.</summary>
[InlineArray(FieldSlots.MaxFields)]
internal struct FieldValues
{
    private Value _first;
}
