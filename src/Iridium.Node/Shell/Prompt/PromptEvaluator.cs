using System.Collections.Immutable;
using System.Threading.Channels;
using Iridium.Actors;
using Iridium.Runtime.Protocol;

namespace Iridium.Node.Shell;

/// <summary>
/// Evaluates what is typed at a prompt in an <see cref="InteractiveSession"/>, one evaluation at a time.
/// </summary>
internal sealed class PromptEvaluator : IAsyncDisposable
{
    private readonly IridiumClient _client;

    private readonly TimeSpan _lookupTimeout;
    private readonly Func<PromptEvent, Task> _publish;
    private readonly CancellationTokenSource _disposed = new();
    private Lazy<Task<PromptVm>> _vm;
    private Evaluation? _evaluation;

    /// <param name="lookupTimeout">How long to look for programs that an undefined name may refer to.</param>
    /// <param name="publish">Receives the events. The VM's output is not read further until its task completes.</param>
    public PromptEvaluator(IridiumClient client, TimeSpan lookupTimeout, Func<PromptEvent, Task> publish)
    {
        _client = client;
        _lookupTimeout = lookupTimeout;
        _publish = publish;
        _vm = new(() => Task.Run(OpenAsync));
    }

    private sealed record PromptVm(InteractiveSession Session, IAsyncEnumerator<IProgramUpdate> Updates);

    private sealed class Evaluation
    {
        public CancellationTokenSource Interrupted { get; } = new();

        /// <summary>Lines for the program; <see langword="null"/> is the end of input.</summary>
        public Channel<string?> Input { get; } = Channel.CreateUnbounded<string?>();
    }

    /// <summary>Starts the VM, so that the first evaluation need not wait for it.</summary>
    public void Prepare() => _ = _vm.Value;

    /// <summary>Starts an evaluation. The previous one must have published its final event.</summary>
    public void Evaluate(PromptSource source)
    {
        var evaluation = _evaluation = new Evaluation();
        _ = Task.Run(async () => await _publish(await EvaluateOrResetAsync(source, evaluation)));
    }

    public void Interrupt() => _evaluation?.Interrupted.Cancel();

    /// <param name="line"><see langword="null"/> for the end of input.</param>
    public void WriteInput(string? line) => _evaluation?.Input.Writer.TryWrite(line);

    public async Task<VmView> ViewAsync(VmPart part, CancellationToken cancellationToken) =>
        (await AskAsync<PromptViewed>(new PromptRequest.View(part), cancellationToken)).View;

    /// <returns><see langword="false"/> if nothing was cleared because an evaluation is running.</returns>
    public async Task<bool> ClearAsync(VmPart part, CancellationToken cancellationToken) =>
        await AskAsync<IResponse>(new PromptRequest.Clear(part), cancellationToken) is Done;

    /// <summary>
    /// Completes a Python name such as <c>order.cou</c>, or a function of a program such as <c>counter.a</c>.
    /// </summary>
    public async Task<ImmutableArray<string>> CompleteAsync(string typed, CancellationToken cancellationToken)
    {
        PromptNames known = await AskAsync<PromptNames>(new PromptRequest.Complete(typed), cancellationToken);
        if (!known.Names.IsEmpty || typed.Split('.') is not [{ Length: > 0 } program, _])
            return known.Names;
        ProgramInspection inspection = await _client.GetProgram(program).InspectAsync(0, cancellationToken);
        return
        [
            .. inspection
                .Functions.Select(function => $"{program}.{function}")
                .Where(name => name.StartsWith(typed, StringComparison.Ordinal))
                .Order(StringComparer.Ordinal),
        ];
    }

    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync();
        if (_vm.IsValueCreated)
            await CloseAsync(_vm.Value);
    }

    private async Task<PromptVm> OpenAsync()
    {
        InteractiveSession session = await _client.OpenSessionAsync(_disposed.Token);
        return new PromptVm(
            session,
            session.Program.SubscribeAsync(0, _disposed.Token).GetAsyncEnumerator(_disposed.Token)
        );
    }

    private static async Task CloseAsync(Task<PromptVm> vm)
    {
        try
        {
            await (await vm).Session.DisposeAsync();
        }
        catch (Exception gone) when (gone is IridiumException or OperationCanceledException or ObjectDisposedException)
        {
            // The VM never started, or has stopped with its node.
        }
    }

    private async Task<T> AskAsync<T>(PromptRequest request, CancellationToken cancellationToken)
        where T : class, IResponse =>
        await (await _vm.Value.WaitAsync(cancellationToken)).Session.AskAsync<T>(request, cancellationToken);

    private async Task<PromptEvent> EvaluateOrResetAsync(PromptSource source, Evaluation evaluation)
    {
        try
        {
            return await EvaluateAsync(source, evaluation);
        }
        catch (OperationCanceledException) when (evaluation.Interrupted.IsCancellationRequested)
        {
            return new PromptEvent.Interrupted();
        }
        catch (Exception failure) when (!_disposed.IsCancellationRequested)
        {
            _ = CloseAsync(_vm.Value);
            _vm = new(OpenAsync());
            return new PromptEvent.Failed(failure.Message);
        }
    }

    private async Task<PromptEvent> EvaluateAsync(PromptSource source, Evaluation evaluation)
    {
        CancellationToken interrupted = evaluation.Interrupted.Token;
        PromptVm vm = await _vm.Value.WaitAsync(interrupted);
        var find = new PromptRequest.FindUnknownNames(source);
        ImmutableArray<string> unknown = (await vm.Session.AskAsync<PromptNames>(find, interrupted)).Names;
        bool[] exists = await Task.WhenAll(unknown.Select(name => IsProgramAsync(name, interrupted)));
        interrupted.ThrowIfCancellationRequested();

        var evaluate = new PromptRequest.Evaluate(source, [.. unknown.Where((_, index) => exists[index])]);
        PromptOutcome outcome = (await vm.Session.AskAsync<PromptEvaluated>(evaluate, _disposed.Token)).Outcome;
        if (outcome is not PromptOutcome.Started)
            return new PromptEvent.Finished(outcome);
        ProgramExit exit;
        var interrupt = new PromptRequest.Interrupt();
        await using (interrupted.Register(() => _ = vm.Session.AskAsync<IResponse>(interrupt, _disposed.Token)))
        {
            exit = await ReadUntilExitAsync(vm, evaluation);
        }
        if (exit.Status == ProgramStatus.Terminated)
            return new PromptEvent.Interrupted();
        var ended = await vm.Session.AskAsync<PromptEvaluated>(new PromptRequest.ReadOutcome(), _disposed.Token);
        return new PromptEvent.Finished(ended.Outcome);
    }

    private async Task<ProgramExit> ReadUntilExitAsync(PromptVm vm, Evaluation evaluation)
    {
        while (await vm.Updates.MoveNextAsync())
        {
            switch (vm.Updates.Current)
            {
                case OutputChunk chunk:
                    await _publish(new PromptEvent.Printed(chunk.Text));
                    break;
                case InputRequested:
                    await _publish(new PromptEvent.InputRequested());
                    await ForwardInputAsync(vm.Session.Program, evaluation);
                    break;
                case ProgramExited { Exit: { Status: not ProgramStatus.Lost } exit }:
                    return exit;
            }
        }
        throw new ProgramEndedException("the VM has stopped");
    }

    private async Task ForwardInputAsync(ProgramHandle program, Evaluation evaluation)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(
            evaluation.Interrupted.Token,
            _disposed.Token
        );
        try
        {
            string? line = await evaluation.Input.Reader.ReadAsync(waiting.Token);
            await (
                line is null ? program.CloseInputAsync(_disposed.Token) : program.WriteLineAsync(line, _disposed.Token)
            );
        }
        catch (OperationCanceledException) when (evaluation.Interrupted.IsCancellationRequested)
        {
            // The interruption's exit follows in the stream.
        }
    }

    private async Task<bool> IsProgramAsync(string name, CancellationToken interrupted)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
        timeout.CancelAfter(_lookupTimeout);
        try
        {
            // A deployment's singleton is created by its first call; a program started with start() has no deployment
            // of its name.
            return await _client.GetDeploymentAsync(name, timeout.Token) is { } deployment
                ? deployment.Kind == ProgramKind.Service
                : await _client.GetProgram(name).DescribeAsync(timeout.Token) is { Kind: ProgramKind.Service };
        }
        catch (Exception unknown) when (unknown is IridiumException or ArgumentException or OperationCanceledException)
        {
            // The name stays undefined, and the evaluation reports a NameError.
            return false;
        }
    }
}
