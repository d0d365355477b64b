using System.Text;
using Iridium.Vm.Image;

namespace Iridium.Palladium.Code;

/// <summary>Finds modules among a program's files.</summary>
internal static class ModuleFiles
{
    /// <summary>Returns the module with an import name, or null. A package takes precedence over a single file.</summary>
    public static PythonModule? Find(ProgramFiles? files, string name)
    {
        if (files is null || name.Contains('/'))
            return null;
        string path = name.Replace('.', '/');
        return Read($"{path}/__init__.py", isPackage: true) ?? Read($"{path}.py", isPackage: false);

        PythonModule? Read(string file, bool isPackage) =>
            files.TryRead(file, out ReadOnlyMemory<byte> bytes)
                ? new PythonModule(Encoding.UTF8.GetString(bytes.Span).TrimStart('\uFEFF'), file, isPackage)
                : null;
    }
}
