using System.Runtime.CompilerServices;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Files;

/// <summary>The read-only tree that lies under the files that a program writes.</summary>
internal static class Mounts
{
    /// <summary>The directory of the deployment's files, which is also the initial working directory.</summary>
    public const string Home = "/app";

    private static readonly ConditionalWeakTable<ProgramFiles, MountedFile> Roots = [];

    public static MountedFile RootOf(ValueMachine machine) => Roots.GetValue(machine.Program.Files, Build);

    private static MountedFile Build(ProgramFiles files) =>
        MountedFile.NewDirectory(() =>
            [
                (Home[1..], MountedFile.NewDirectory(() => files.Paths.Select(path => (path, FileOf(files, path))))),
                ("dev/null", MountedFile.Null),
                ("tmp", MountedFile.NewDirectory(() => [])),
                ("usr/share/zoneinfo", ZoneFiles.Directory),
            ]
        );

    private static MountedFile FileOf(ProgramFiles files, string path) =>
        MountedFile.NewFile(() => files.TryGetValue(path, out ReadOnlyMemory<byte> content) ? content : default);
}
