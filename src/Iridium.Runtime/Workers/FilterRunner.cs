using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Queries;
using Iridium.Runtime.Programs;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Workers;

/// <summary>Evaluates the filter of a search on copies of programs.</summary>
internal sealed class FilterRunner(Search request, ImageCache images, CopyRunner copies)
{
    /// <summary>
    /// A request begins no further program after this, so that the tenant's other tools get their turn.
    /// </summary>
    private const long FuelPerRequest = 50_000_000;

    /// <summary>Compiling uses no fuel, and takes about as long as this much.</summary>
    private const int CompileFuel = 500_000;

    /// <summary>The same holds for the previews of a program's variables.</summary>
    private const int PreviewFuel = 20_000;

    /// <summary>The wanted variables are looked for among this many, because each preview takes time.</summary>
    private const int MaxPreviews = 1000;

    private long FuelLeft => request.MaxFuel - copies.Fuel;

    public Searched Run()
    {
        List<SearchOutcome> outcomes = [];
        try
        {
            foreach (RecordedHistory program in request.Programs.TakeWhile(_ => copies.Fuel < FuelPerRequest))
            {
                outcomes.Add(Try(() => Examine(program)));
                if (outcomes[^1].Verdict == SearchVerdict.OutOfFuel)
                    break;
            }
        }
        catch (InvalidScriptException invalid)
        {
            return new Searched([]) { Errors = invalid.Errors };
        }
        return new Searched([.. outcomes]);
    }

    /// <summary>Evaluates the filter on a copy of an active program.</summary>
    public SearchOutcome RunOn(ProgramRuntime program)
    {
        try
        {
            return Try(() => Evaluate(program));
        }
        catch (InvalidScriptException invalid)
        {
            return Outcome(SearchVerdict.Error, invalid.Errors[0].Message);
        }
    }

    private static SearchOutcome Outcome(SearchVerdict verdict, string reason) =>
        new(verdict, reason[..Math.Min(reason.Length, SearchOutcome.MaxReasonLength)]);

    private SearchOutcome Examine(RecordedHistory program)
    {
        if (program.Stored.Latest is not { } latest)
            return Outcome(SearchVerdict.Error, "Its state is not in the store.");
        ProgramRuntime copy = ProgramRuntime.Recover(images.ContextOf(program), latest);
        while (copy.IsRecovering && FuelLeft > 0)
            copies.ReplaySlice(copy);
        // A copy that still computes after this is searched as it is.
        copies.CatchUp(copy, Math.Min(FuelLeft, Search.MaxFuelPerProgram));
        return FuelLeft > 0 ? Evaluate(copy) : Outcome(SearchVerdict.OutOfFuel, "");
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

    private SearchOutcome Evaluate(ProgramRuntime copy)
    {
        if (copy.Execution.Current is not { Calls: not null } current)
            return Outcome(SearchVerdict.Error, "It is not a Python program, so it has no variables.");
        // The filter is compiled as it was written first, so that its errors have its own positions.
        Compile(current, request.Filter);
        CompiledQuery query = Compile(current, $"not not ({request.Filter}\n)");
        long limit = Math.Min(FuelLeft, Math.Min(copy.Limits.CallFuel, Search.MaxFuelPerProgram));
        QueryEvaluation evaluation = QueryRunner.Begin(query, copy, () => request.Now, limit);
        try
        {
            byte[]? result = null;
            while (result is null)
            {
                copies.Cancellation.ThrowIfCancellationRequested();
                result = evaluation.Run(copies.Engine, CopyRunner.SliceFuel);
            }
            return DataReader.ToHostValue(result).Bits != 0
                ? Match(current.Machine)
                : Outcome(SearchVerdict.NoMatch, "");
        }
        finally
        {
            copies.Spend(evaluation.Fuel);
        }
    }

    private SearchOutcome Match(Machine machine)
    {
        if (request.Variables.IsEmpty)
            return Outcome(SearchVerdict.Match, "");
        copies.Spend(PreviewFuel);
        VariablePage page = VariableReader.Read(machine, 0, new VariableQuery(Count: MaxPreviews));
        IEnumerable<string> values = request
            .Variables.Select(name => page.Variables.FirstOrDefault(one => one.Name == name)?.Value ?? "")
            .Select(value => value[..Math.Min(value.Length, SearchOutcome.MaxReasonLength)]);
        return Outcome(SearchVerdict.Match, "") with { Values = [.. values] };
    }

    private CompiledQuery Compile(RuntimeMachine program, string expression)
    {
        CompiledQuery query = images.Compile(program.Machine.Image, program.Module, expression, out bool isNew);
        copies.Spend(isNew ? CompileFuel : 0);
        return query;
    }
}
