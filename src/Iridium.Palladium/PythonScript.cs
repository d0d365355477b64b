using System.Collections.Immutable;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Vm.Image;

namespace Iridium.Palladium;

/// <summary>A compiled Python script. You can start any number of programs from it.</summary>
public sealed class PythonScript
{
    private readonly Lazy<VerifiedImage> _verified;

    private PythonScript(Compilation made, string file, HostFunctions? host)
    {
        Host = host;
        Image = made.Image;
        Errors = made.Errors;
        Warnings = made.Warnings;
        Connections = made.Connections;
        File = file;
        _verified = new Lazy<VerifiedImage>(Verify);
    }

    /// <summary>The compiled image, or null if there are errors.</summary>
    public byte[]? Image { get; }

    /// <summary>The compile errors, in source order: up to 100 for each module, and 1,000 in all.</summary>
    public ImmutableArray<SourceError> Errors { get; }

    /// <summary>
    /// Problems that do not prevent the script from running: undefined names, statements without effect, and
    /// unsupported features in imported modules or on guarded lines.
    /// </summary>
    public ImmutableArray<SourceError> Warnings { get; }

    /// <summary>The name of the source file.</summary>
    public string File { get; }

    internal ImmutableArray<ConnectionUse> Connections { get; }

    /// <inheritdoc cref="CompileBudget.Steps"/>
    internal long Steps { get; private init; }

    internal HostFunctions? Host { get; }

    /// <exception cref="InvalidScriptException">The script has <see cref="Errors"/>.</exception>
    internal VerifiedImage Verified => Image is null ? throw new InvalidScriptException(Errors) : _verified.Value;

    /// <summary>
    /// Compiles a script. Invalid source is reported in <see cref="Errors"/> and never causes an exception.
    /// </summary>
    /// <param name="text">The source code.</param>
    /// <param name="file">The file name shown in errors and tracebacks.</param>
    /// <param name="find">
    /// Resolves the program's other modules by import name, such as <c>shop.orders</c>. Returns null for an unknown
    /// module.
    /// </param>
    /// <param name="host">The host functions that the script can call.</param>
    /// <param name="shape">Your platform's script conventions, if scripts are not plain modules.</param>
    /// <param name="files">
    /// The source and data files that the program carries. It can import their modules, also by computed names.
    /// </param>
    /// <param name="cancellationToken">Ends the compilation with an <see cref="OperationCanceledException"/>.</param>
    /// <remarks>
    /// A program may have 1,000,000 characters in 1,000 modules. One that is larger, or takes too much work to compile,
    /// has one error that says so. Exceptions of <paramref name="find"/> are passed on.
    /// </remarks>
    public static PythonScript Compile(
        string text,
        string file = "script.py",
        Func<string, PythonModule?>? find = null,
        HostFunctions? host = null,
        ProgramShape? shape = null,
        ProgramFiles? files = null,
        CancellationToken cancellationToken = default
    ) => Compile(text, file, find, host, shape, tests: null, files, cancellationToken);

    /// <summary>Compiles a script for a host that is in another process. The result cannot be started here.</summary>
    internal static PythonScript Compile(
        PythonModule main,
        Func<string, PythonModule?> find,
        HostInterface host,
        ProgramFiles files,
        CancellationToken cancellationToken
    )
    {
        PythonModule? Find(string name) => host.Find(name) ?? find(name);
        return Compile(main.Text, main.File, Find, host.WithoutFunctions(), shape: null, files, cancellationToken);
    }

    /// <param name="tests">The test modules, if the source is only a test driver.</param>
    /// <inheritdoc cref="Compile(string, string, Func{string, PythonModule}, HostFunctions, ProgramShape, ProgramFiles,
    /// CancellationToken)"/>
    internal static PythonScript Compile(
        string text,
        string file,
        Func<string, PythonModule?>? find,
        HostFunctions? host,
        ProgramShape? shape,
        string[]? tests,
        ProgramFiles? files = null,
        CancellationToken cancellationToken = default
    )
    {
        files ??= ProgramFiles.Empty;
        bool isInFind = false;
        var budget = new CompileBudget(cancellationToken);
        Compilation made;
        try
        {
            SourceText source = budget.Admit(text, file);
            made = new ProgramCompiler(Find, files, budget).Compile(source, shape, tests, host);
        }
        catch (ProgramTooLargeException tooLarge)
        {
            made = new Compilation(null, [tooLarge.ToError()], []);
        }
        catch (Exception bug)
            when (!isInFind && bug is not OperationCanceledException && !ShapedModule.IsInvalidShape(bug))
        {
            // No source may make this method throw, so even a bug of the compiler is reported as an error.
            string message = $"the compiler failed with {bug.GetType().Name}: {bug.Message}";
            made = new Compilation(null, [ErrorList.OfWholeFile(file, message, "please report this")], []);
        }
        if (made.Image is { } image)
            made = made with { Image = ImageFormat.Attach(image, files) };
        return new PythonScript(made, file, host) { Steps = budget.Steps };

        PythonModule? Find(string name)
        {
            isInFind = true;
            PythonModule? module = host?.Find(name) ?? find?.Invoke(name) ?? ModuleFiles.Find(files, name);
            isInFind = false;
            return module;
        }
    }

    /// <summary>Runs the script's top-level code and returns a program whose functions you can call.</summary>
    /// <param name="limits">The resource limits. The default is <see cref="Limits.Default"/>.</param>
    /// <param name="host">The program's input, output, time and randomness.</param>
    /// <param name="cancellationToken">Aborts the top-level code.</param>
    /// <remarks>
    /// <c>__name__</c> is derived from the file name, so code under <c>if __name__ == "__main__":</c> does not run.
    /// </remarks>
    /// <exception cref="InvalidScriptException">The script has <see cref="Errors"/>.</exception>
    /// <exception cref="UncaughtException">The top-level code raised an exception.</exception>
    /// <exception cref="LimitException">The top-level code exceeded a limit.</exception>
    public PythonProgram Start(
        Limits? limits = null,
        PythonHost? host = null,
        CancellationToken cancellationToken = default
    )
    {
        PythonProgram program = Prepare(limits, host);
        program.RunTopLevelCode(blocks: true, cancellationToken).GetAwaiter().GetResult();
        return program;
    }

    /// <summary>
    /// Like <see cref="Start"/>, but does not block a thread while an asynchronous host function runs.
    /// </summary>
    /// <inheritdoc cref="Start"/>
    public async Task<PythonProgram> StartAsync(
        Limits? limits = null,
        PythonHost? host = null,
        CancellationToken cancellationToken = default
    )
    {
        PythonProgram program = Prepare(limits, host);
        await program.RunTopLevelCode(blocks: false, cancellationToken).ConfigureAwait(false);
        return program;
    }

    private PythonProgram Prepare(Limits? limits, PythonHost? host) =>
        new(
            Verified,
            Path.GetFileNameWithoutExtension(File),
            limits ?? Limits.Default,
            host ?? PythonHost.Default,
            Host
        );

    private VerifiedImage Verify()
    {
        VerificationResult verification = Verifier.Verify(Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance);
        return verification.Image
            ?? throw new InvalidOperationException(
                $"BUG: the compiler produced an image that the verifier rejects: {verification.Error?.Message}"
            );
    }
}
