using System.Collections.Immutable;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library;
using Iridium.Vm.Image;

namespace Iridium.Palladium;

/// <summary>A program in Python, compiled for the machine.</summary>
public sealed class PythonScript
{
    private readonly Lazy<VerifiedImage> _verified;

    private PythonScript(Compilation made, string file, HostFunctions? host)
    {
        Host = host;
        Image = made.Image;
        Errors = made.Errors;
        Warnings = made.Warnings;
        File = file;
        _verified = new Lazy<VerifiedImage>(Verify);
    }

    /// <summary>What the machine runs; null if there are errors.</summary>
    public byte[]? Image { get; }

    /// <summary>Everything that is wrong with the source, in the order of its lines.</summary>
    public ImmutableArray<SourceError> Errors { get; }

    /// <summary>Names that nothing defines, and statements without effect. The program runs all the same.</summary>
    public ImmutableArray<SourceError> Warnings { get; }

    /// <summary>The name of the source.</summary>
    public string File { get; }

    internal HostFunctions? Host { get; }

    /// <summary>Compiles a source. It never throws, whatever the source is.</summary>
    /// <param name="text">The source.</param>
    /// <param name="file">Its name, as errors and tracebacks show it.</param>
    /// <param name="find">
    /// Gives other modules of the program by the names that they are imported by, <c>shop.orders</c>, and null for
    /// those that it does not have.
    /// </param>
    /// <param name="host">The functions of yours that it may call.</param>
    /// <param name="shape">What scripts of your platform look like, if they are no plain modules.</param>
    public static PythonScript Compile(
        string text, string file = "script.py", Func<string, PythonModule?>? find = null, HostFunctions? host = null, ProgramShape? shape = null) =>
        Compile(text, file, find, host, shape, tests: null);

    /// <param name="tests">The modules with tests, if the text only runs them.</param>
    /// <inheritdoc cref="Compile(string, string, Func{string, PythonModule}, HostFunctions, ProgramShape)"/>
    internal static PythonScript Compile(
        string text, string file, Func<string, PythonModule?>? find, HostFunctions? host, ProgramShape? shape, string[]? tests) =>
        new(ProgramCompiler.Compile(new SourceText(text, file), name => host?.Find(name) ?? find?.Invoke(name), shape, tests,
            host?.AllowsPrograms ?? true), file, host);

    /// <summary>Runs the statements of the script, and keeps it for calls of its functions.</summary>
    /// <param name="limits">What it may take; <see cref="Limits.Default"/> if nothing is said.</param>
    /// <param name="host">Where its output goes, and what else it meets.</param>
    /// <param name="cancellationToken">Ends the statements.</param>
    /// <remarks>Its <c>__name__</c> is that of the file: what stands behind <c>if __name__ == "__main__":</c> is not run.</remarks>
    /// <exception cref="InvalidScriptException">There are <see cref="Errors"/>.</exception>
    /// <exception cref="UncaughtException">The statements raised an exception.</exception>
    /// <exception cref="LimitException">They wanted too much.</exception>
    public PythonProgram Start(Limits? limits = null, PythonHost? host = null, CancellationToken cancellationToken = default)
    {
        PythonProgram program = Prepare(limits, host);
        program.RunStatements(blocks: true, cancellationToken).GetAwaiter().GetResult();
        return program;
    }

    /// <summary>As <see cref="Start"/>, but no thread waits for host functions that return tasks.</summary>
    /// <inheritdoc cref="Start"/>
    public async Task<PythonProgram> StartAsync(Limits? limits = null, PythonHost? host = null, CancellationToken cancellationToken = default)
    {
        PythonProgram program = Prepare(limits, host);
        await program.RunStatements(blocks: false, cancellationToken).ConfigureAwait(false);
        return program;
    }

    private PythonProgram Prepare(Limits? limits, PythonHost? host)
    {
        if (Image is null) throw new InvalidScriptException(Errors);
        return new PythonProgram(_verified.Value, Path.GetFileNameWithoutExtension(File), limits ?? Limits.Default, host ?? PythonHost.Default, Host);
    }

    private VerifiedImage Verify()
    {
        VerificationResult verification = Verifier.Verify(Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance);
        return verification.Image ?? throw new InvalidOperationException($"BUG: the compiler made an image that is refused: {verification.Error?.Message}");
    }
}
