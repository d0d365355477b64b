using Iridium.Runtime.Execution;
using Iridium.Runtime.Workers;

namespace Iridium.Runtime.Backtests;

/// <summary>Answers the requests of a backtest. It keeps nothing between them.</summary>
internal sealed class BacktestRunner(ImageCache images, CopyRunner copies)
{
    /// <summary>
    /// A request begins nothing new after this much fuel, so that the node can show progress, apply its budget, and let
    /// the tenant's other tools have a turn.
    /// </summary>
    private const long RequestFuel = 50_000_000;

    /// <summary>The same for the bytes of the answer, which must fit into a frame.</summary>
    private const long AnswerBytes = 2 << 20;

    public AnswersRead Read(ReadAnswers request) =>
        new([
            .. TakeSome(
                request.Programs,
                history =>
                    ProgramAnswers.Read(() => images.ContextOf(history), history.Stored, request.Functions, copies),
                answers => answers.Bytes
            ),
        ]);

    public BacktestRun Run(RunBacktest request)
    {
        ProgramVersion? current = request.Current is null ? null : images.Load(request.Current);
        var comparison = new VersionComparison(request.Settings, images.Load(request.Draft), current, copies);
        return new([.. TakeSome(request.Groups, comparison.Run, outcome => outcome.Bytes)]);
    }

    private IEnumerable<TResult> TakeSome<T, TResult>(
        IEnumerable<T> items,
        Func<T, TResult> run,
        Func<TResult, long> sizeOf
    )
    {
        long bytes = 0;
        foreach (T item in items.TakeWhile(_ => copies.Fuel < RequestFuel && bytes < AnswerBytes))
        {
            TResult result = run(item);
            bytes += sizeOf(result);
            yield return result;
        }
    }
}
