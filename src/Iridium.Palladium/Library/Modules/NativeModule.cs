using Iridium.Palladium.Library.Modules.Collections;
using Iridium.Palladium.Library.Modules.Functions;
using Iridium.Palladium.Library.Modules.Heaps;
using Iridium.Palladium.Library.Modules.Iterators;
using Iridium.Palladium.Library.Modules.Operators;
using Iridium.Palladium.Library.Modules.Records;
using Iridium.Palladium.Library.Modules.Text;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules;

/// <summary>A module implemented in C#.</summary>
/// <param name="Name">The import name.</param>
internal sealed record NativeModule(string Name, MemberTable Members)
{
    /// <summary>All native modules. Add a line here for a new one.</summary>
    public static IReadOnlyList<NativeModule> All { get; } =
    [
        ArrayObject.Module,
        BisectModule.Module,
        CacheLookup.Module,
        CollectionsModule.Module,
        CsvModule.Module,
        Files.FilesModule.Module,
        Files.HostFilesModule.Module,
        HeapModule.Module,
        HostCallModule.Module,
        Programs.TasksModule.Module,
        Programs.ProgramsModule.Module,
        Programs.TestingModule.Module,
        HtmlModule.Module,
        InspectModule.Module,
        IteratorsModule.Module,
        LinesModule.Module,
        OperatorModule.Module,
        PartialCall.Module,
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
        Mathematics.StatisticsModule.Module,
        Regex.RegexModule.Module,
        Unicode.UnicodeModule.Module,
        TypesModule.Module,
    ];

    /// <summary>The members of the types that the module defines.</summary>
    public Dictionary<ClassObject, MemberTable> Types { get; init; } = [];

    /// <summary>
    /// Fuel for each call of its functions and methods, where the typical one takes as long as dozens of instructions.
    /// </summary>
    public int Price { get; init; }
}
