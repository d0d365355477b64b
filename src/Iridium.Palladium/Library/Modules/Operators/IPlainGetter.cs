using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Operators;

/// <summary>
/// An <c>itemgetter</c> or <c>attrgetter</c>, which native code can apply to plain data without a call.
/// </summary>
internal interface IPlainGetter
{
    /// <returns>An unbound value, with no effect, if the machine must perform the lookup or raise the error.</returns>
    Value TryGet(ValueMachine machine, Value source);
}
