namespace Iridium.Vm.Assembly;

/// <summary>The directives that emit data.</summary>
internal static class DataDirective
{
    public static readonly string[] Names = [".asciiz", ".ascii", ".integer", ".byte", ".float", ".space"];

    /// <summary>The data directives and the directives that control the assembler.</summary>
    public static readonly string[] AllNames =
    [
        .. Names,
        ".data",
        ".code",
        ".equ",
        ".version",
        ".include",
        ".macro",
        ".endmacro",
    ];

    /// <summary>Returns an example of a directive's operands, for error messages.</summary>
    public static string Example(string name) =>
        name switch
        {
            ".asciiz" or ".ascii" => $"{name} 'text'",
            ".space" => $"{name} #64",
            ".float" => $"{name} #0.5",
            _ => $"{name} #12",
        };
}
