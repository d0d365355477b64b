namespace Iridium.Vm.Values;

/// <summary>
/// What programs find beside their own code. It is made once, shared by all programs, and never changes; the machine itself
/// knows no library.
/// </summary>
public interface ILibrary
{
    /// <summary>Changes with whatever a snapshot may refer to.</summary>
    string Version { get; }

    /// <summary>What is there without an import: functions, types, exceptions.</summary>
    IReadOnlyDictionary<string, Value> BuiltIns { get; }

    /// <summary>Methods and other members of built-in types. <c>__new__</c>, which gets the class first, makes an object.</summary>
    IReadOnlyDictionary<ClassObject, IReadOnlyDictionary<string, Value>> Members { get; }

    /// <summary>The members of each module that is written in C#.</summary>
    IReadOnlyDictionary<string, IReadOnlyDictionary<string, Value>> Modules { get; }

    /// <summary>What an error adds about an attribute that is not found, if the library is to blame.</summary>
    string? NoteOnAttribute(Value target, string name) => null;

    /// <summary>The same about a keyword that the function of a qualified name does not take.</summary>
    string? NoteOnKeyword(string qualifiedName, string keyword) => null;
}
