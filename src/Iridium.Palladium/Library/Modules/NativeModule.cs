using Iridium.Palladium.Library.Modules.Collections;
using Iridium.Palladium.Library.Modules.Functions;
using Iridium.Palladium.Library.Modules.Heaps;
using Iridium.Palladium.Library.Modules.Iterators;
using Iridium.Palladium.Library.Modules.Operators;
using Iridium.Palladium.Library.Modules.Records;
using Iridium.Palladium.Library.Modules.Text;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules;

/// <summary>A module that is written in C#.</summary>
/// <param name="Name">As it is imported.</param>
/// <param name="Members">What can be imported from it.</param>
internal sealed record NativeModule(string Name, MemberTable Members)
{
    /// <summary>All of them; a new module is one line here.</summary>
    public static IReadOnlyList<NativeModule> All { get; } =
    [
        CollectionsModule.Module,
        HeapModule.Module,
        HostCallModule.Module,
        Programs.ProgramsModule.Module,
        HtmlModule.Module,
        InspectModule.Module,
        IteratorsModule.Module,
        OperatorModule.Module,
        Binary.Base64Module.Module,
        Binary.Base64Module.Binascii,
        Binary.Compression.Module,
        Binary.HashModule.Module,
        Binary.HashModule.Hmac,
        Binary.StructModule.Module,
        Dates.DateTimeModule.Module,
        Dates.TimeModule.Module,
        Dates.ZoneInfoModule.Module,
        RecordsModule.Module,
        Decimals.DecimalModule.Module,
        Json.JsonModule.Module,
        Randomness.RandomModule.Module,
        Mathematics.MathModule.Module,
        Regex.RegexModule.Module,
        Unicode.UnicodeModule.Module,
        TypesModule.Module,
    ];

    /// <summary>The members of the types that it brings.</summary>
    public IReadOnlyDictionary<ClassObject, MemberTable> Types { get; init; } =
        new Dictionary<ClassObject, MemberTable>();
}
