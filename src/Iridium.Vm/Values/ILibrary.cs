using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>
/// The built-in functions, types and modules available to programs. A library is immutable and shared by all programs.
/// The VM does not depend on any particular library.
/// </summary>
internal interface ILibrary : IImageLoader
{
    /// <summary>The functions, types and exceptions that need no import.</summary>
    IReadOnlyDictionary<string, Value> BuiltIns { get; }

    /// <summary>
    /// The members of built-in types. <c>__new__</c> receives the class as its first argument and creates an object.
    /// </summary>
    IReadOnlyDictionary<ClassObject, IReadOnlyDictionary<string, Value>> Members { get; }

    /// <summary>The members of each native module.</summary>
    IReadOnlyDictionary<string, IReadOnlyDictionary<string, Value>> Modules { get; }

    /// <summary>
    /// Whether a library module of that name would be for the library's own use, and hidden from programs.
    /// </summary>
    bool IsInternalModule(string name) => Intrinsics.IsHidden(name);

    /// <summary>Whether a host can copy the objects of a library type, with all their fields.</summary>
    bool IsData(ClassObject type) => false;

    /// <summary>
    /// Returns a note to append to an AttributeError if CPython has the attribute but the library does not; otherwise
    /// null.
    /// </summary>
    string? NoteOnAttribute(Value target, string name) => null;

    /// <summary>Returns the key under which a host's record has a field that has been renamed, or null.</summary>
    string? FindRenamedField(ValueMachine machine, DictObject record, string name) => null;

    /// <summary>
    /// Returns a note to append to a ModuleNotFoundError if the program's files have the module in a form that cannot
    /// run; otherwise null.
    /// </summary>
    string? NoteOnModule(ProgramFiles files, string name) => null;

    /// <summary>
    /// Returns a note to append to a TypeError if CPython's function accepts the keyword but the library's does not;
    /// otherwise null.
    /// </summary>
    string? NoteOnKeyword(string qualifiedName, string keyword) => null;

    /// <summary>Tells whether the library or a program's files have the source of a module.</summary>
    ModuleKind FindSource(ProgramFiles files, string name) => ModuleKind.Missing;

    /// <summary>Compiles a module that <see cref="FindSource"/> has found, and charges the machine for that.</summary>
    /// <returns>The image of a <see cref="CodeUnit"/>.</returns>
    /// <exception cref="ProgramError">The source has an error, or is too large.</exception>
    byte[] CompileModule(ValueMachine machine, string name) => throw new NotSupportedException();

    [Bounded("The limit on the size of an image bounds it, and no program is running yet.")]
    VerifiedImage IImageLoader.Load(ReadOnlyMemory<byte> data, ReadOnlySpan<byte> code, ProgramFiles files)
    {
        ProgramCode program = ImageLoader.Load(data, code, this);
        program.Files = files;
        return new PythonImage(program);
    }
}
