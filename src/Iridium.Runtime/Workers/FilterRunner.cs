using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Queries;
using Iridium.Runtime.Programs;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Workers;

/// <summary>Evaluates the filter of a search on copies of programs. Nothing that the copies do leaves them.</summary>
internal sealed class FilterRunner(
    Search request,
    ImageCache images,
    IEngine engine,
    CancellationToken cancellationToken
)
{
    private const int SliceFuel = 1_000_000;

    /// <summary>
    /// A request begins no further program after this, so that the tenant's other tools get their turn.
    /// </summary>
    private const long FuelPerRequest = 50_000_000;

    /// <summary>Compiling uses no fuel, and takes about as long as this much.</summary>
    private const int CompileFuel = 500_000;

    /// <summary>The same holds for the previews of a program's variables.</summary>
    private const int PreviewFuel = 20_000;

    private const int MaxPreviews = 1000;

    private long _fuel;

    public Searched Run()
    {
        List<SearchOutcome> outcomes = [];
        try
        {
            foreach (RecordedHistory program in request.Programs.TakeWhile(_ => _fuel < FuelPerRequest))
            {
                outcomes.Add(Try(() => Examine(program)));
                if (outcomes[^1].Verdict == SearchVerdict.OutOfFuel)
                    break;
            }
        }
        catch (InvalidScriptException invalid)
        {
            return new Searched(_fuel, []) { Errors = invalid.Errors };
        }
        catch (OperationCanceledException)
        {
            // The node discards the outcomes, and bills the fuel.
        }
        return new Searched(_fuel, [.. outcomes]);
    }

    /// <summary>Evaluates the filter on a copy of an active program. The answer has exactly one outcome.</summary>
    public Searched RunOn(ProgramRuntime program)
    {
        SearchOutcome outcome;
        try
        {
            outcome = Try(() => Evaluate(program));
        }
        catch (InvalidScriptException invalid)
        {
            outcome = Outcome(SearchVerdict.Error, invalid.Errors[0].Message);
        }
        return new Searched(_fuel, [outcome]);
    }

    private static SearchOutcome Outcome(SearchVerdict verdict, string reason) =>
        new(verdict, reason[..Math.Min(reason.Length, SearchOutcome.MaxReasonLength)]);

    private SearchOutcome Examine(RecordedHistory program)
    {
        if (new HistorySpans(program.Stored).Latest is not { } latest)
            return Outcome(SearchVerdict.Error, "Its state is not in the store.");
        ProgramContext context = images.ContextOf(program);
        var copy = ProgramRuntime.Recover(context, latest.Snapshot, 0, latest.Entries, long.MaxValue / 2);
        return TryCatchUp(copy) ? Evaluate(copy) : Outcome(SearchVerdict.OutOfFuel, "");
    }

    private static SearchOutcome Try(Func<SearchOutcome> examine)
    {
        try
        {
            return examine();
        }
        catch (LimitException exceeded) when ((Fault)exceeded.FaultCode is Fault.None or Fault.FuelLimit)
        {
            return Outcome(SearchVerdict.OutOfFuel, "");
        }
        catch (Exception failure)
            when (failure
                    is UncaughtException
                        or LimitException
                        or HostFailureException
                        or InvalidDataException
                        or ReplayDivergenceException
            )
        {
            return Outcome(SearchVerdict.Error, failure.Message);
        }
    }

    /// <summary>
    /// Replays a copy, and lets it finish what it has accepted. One that then still computes is searched as it is.
    /// </summary>
    /// <returns>False if the search has no fuel left.</returns>
    private bool TryCatchUp(ProgramRuntime copy)
    {
        while (copy.IsRecovering && _fuel < request.MaxFuel)
            RunSlice(copy);
        long limit = Math.Min(request.MaxFuel, _fuel + Search.MaxFuelPerProgram);
        bool hasProgressed = true;
        while (hasProgressed && _fuel < limit)
            hasProgressed = RunSlice(copy);
        return _fuel < request.MaxFuel;
    }

    private bool RunSlice(ProgramRuntime copy)
    {
        cancellationToken.ThrowIfCancellationRequested();
        long before = copy.Execution.Fuel;
        bool hasProgressed = copy.RunCopy(engine, SliceFuel);
        _fuel += Math.Max(1, copy.Execution.Fuel - before);
        return hasProgressed;
    }

    private SearchOutcome Evaluate(ProgramRuntime copy)
    {
        if (copy.Execution.Current is not { Calls: not null } current)
            return Outcome(SearchVerdict.Error, "It is not a Python program, so it has no variables.");
        // The filter is compiled as it was written first, so that its errors have its own positions.
        Compile(current, request.Filter);
        CompiledQuery query = Compile(current, $"not not ({request.Filter}\n)");
        long limit = Math.Min(request.MaxFuel - _fuel, Math.Min(copy.Limits.CallFuel, Search.MaxFuelPerProgram));
        var host = new QueryHost(
            copy.ResultWithoutEffect,
            asked => QueryRunner.Reply(copy, asked, request.Now),
            limit,
            copy.Limits.PayloadBytes
        );
        var evaluation = new QueryEvaluation(query, current.Python, host);
        try
        {
            byte[]? result = null;
            while (result is null)
            {
                cancellationToken.ThrowIfCancellationRequested();
                result = evaluation.Run(engine, SliceFuel);
            }
            return DataReader.ToHostValue(result).Bits != 0
                ? Match(current.Machine)
                : Outcome(SearchVerdict.NoMatch, "");
        }
        finally
        {
            _fuel += evaluation.Fuel;
        }
    }

    private SearchOutcome Match(Machine machine)
    {
        if (request.Variables.IsEmpty)
            return Outcome(SearchVerdict.Match, "");
        _fuel += PreviewFuel;
        VariablePage page = VariableReader.Read(machine, 0, new VariableQuery(Count: MaxPreviews));
        IEnumerable<string> values = request
            .Variables.Select(name => page.Variables.FirstOrDefault(one => one.Name == name)?.Value ?? "")
            .Select(value => value[..Math.Min(value.Length, SearchOutcome.MaxReasonLength)]);
        return Outcome(SearchVerdict.Match, "") with { Values = [.. values] };
    }

    private CompiledQuery Compile(RuntimeMachine program, string expression)
    {
        CompiledQuery query = images.Compile(program.Machine.Image, program.Module, expression, out bool isNew);
        _fuel += isNew ? CompileFuel : 0;
        return query;
    }
}
