using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Files;

namespace Iridium.Palladium;

/// <remarks>The program's own file system. Each operation is a call, and has the limits of one.</remarks>
public sealed partial class PythonProgram
{
    /// <summary>Returns a copy of a file in the program's own file system.</summary>
    /// <param name="path">The path as the program sees it. A relative one starts at <c>/app</c>.</param>
    /// <returns>The content, or null if there is no such file.</returns>
    public byte[]? ReadFile(string path) =>
        CallOnFiles<byte[]?>(HostFilesModule.ReadFunction, ProgramFile.Encode(path));

    /// <summary>Creates or replaces a file in the program's own file system, and any directories above it.</summary>
    /// <param name="path">The path as the program sees it. A relative one starts at <c>/app</c>.</param>
    /// <param name="content">The bytes, which are copied and count as the program's memory.</param>
    /// <exception cref="UncaughtException">
    /// An <c>OSError</c>: the path is that of a directory or a read-only file, or there is no room.
    /// </exception>
    /// <exception cref="LimitException">The content exceeds the program's memory.</exception>
    public void WriteFile(string path, ReadOnlySpan<byte> content) =>
        CallOnFiles<object?>(HostFilesModule.WriteFunction, ProgramFile.Encode(path), content.ToArray());

    /// <summary>Removes a file from the program's own file system.</summary>
    /// <param name="path">The path as the program sees it. A relative one starts at <c>/app</c>.</param>
    /// <returns>Whether the file existed.</returns>
    /// <exception cref="UncaughtException">The path is that of a directory or a read-only file.</exception>
    public bool DeleteFile(string path) => CallOnFiles<bool>(HostFilesModule.DeleteFunction, ProgramFile.Encode(path));

    /// <summary>Lists the files that have been written, by path. The script's read-only files are not listed.</summary>
    public IReadOnlyList<ProgramFile> ListFiles() =>
        ProgramFile.ListOf(CallOnFiles<(string, long, double)[]>(HostFilesModule.ListFunction));

    private T CallOnFiles<T>(string function, params object?[] arguments) =>
        Call<T>(function, new CallData(PythonCalls.Arguments(ValueReader.For(Naming.Default), arguments)));
}
