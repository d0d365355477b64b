using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Palladium.Upgrades;
using Iridium.Runtime.Programs;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;

namespace Iridium.Runtime.Workers;

/// <summary>
/// Answers the requests that concern no active program: those of deploys, plans, searches, restores, retries and the
/// debugger.
/// </summary>
internal sealed class RuntimeTools(ImageCache images, IEngine engine)
{
    private const int MaxUndefinedNames = 100;

    /// <summary>Most workers never open a history, and preparing for one would delay their first call.</summary>
    private readonly Lazy<HistorySessions> _histories = new(() => new HistorySessions(images, engine));

    public WorkerResponse Handle(WorkerRequest request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return request switch
        {
            Compile compile => Compile(compile, cancellationToken),
            Examine examine => new Examined(images.Summarize(images.Verify(examine.Image), "")),
            FindUndefinedNames find => FindUndefinedNames(find),
            ReadInterface read => new InterfaceRead(WriterOf(read.Image).Describe()),
            WriteSchemas write => new SchemasWritten(WriterOf(write.Image).WriteSchemas()),
            WriteOpenApi write => new OpenApiWritten(WriterOf(write.Image).WriteOpenApi(write.Template)),
            BindArguments bind => CallBinder.Bind(
                images,
                images.Verify(bind.Image),
                bind.Function,
                bind.Json,
                bind.MaxBytes
            ),
            ReadSource read => ReadSource(images.Verify(read.Image), read.IncludesFiles),
            TryUpgrade trial => TryUpgrade(trial, cancellationToken),
            TryStart trial => TryStart(trial, cancellationToken),
            TryCall trial => new CallTrial(trial, images, engine, cancellationToken).Run(),
            Search search => new FilterRunner(search, images, engine, cancellationToken).Run(),
            FindPast find => RestorerOf(find.History).FindPast(find.Point, cancellationToken),
            RestorePast restore => RestorerOf(restore.History)
                .Restore(restore.Snapshot, restore.StartedHostCalls, restore.Change, restore.Now),
            TryDraft draft => new DraftCall(draft, images, engine).Run(cancellationToken),
            RunTests tests => new DraftTestRun(tests).Run(engine, cancellationToken),
            TryRetry retry => new HistoryRetrier(retry, images, engine, cancellationToken).Run(),
            OpenHistory open => _histories.Value.Open(open),
            UseHistory use => _histories.Value.Use(use, cancellationToken),
            _ => throw new InvalidOperationException($"A worker does not handle {request.GetType().Name}."),
        };
    }

    private static Compiled Compile(Compile request, CancellationToken cancellationToken)
    {
        SourceData source = request.Source;
        Dictionary<string, PythonModule> modules = source.Modules.ToDictionary();
        string[] names = [.. modules.Keys.Order(StringComparer.Ordinal)];
        var files = new ProgramFiles(source.Bundles.Select(bundle => FileBundle.FromBytes(bundle.Bytes)));
        PythonScript script = PythonScript.Compile(
            source.Main,
            name => modules.GetValueOrDefault(name) ?? FindFolder(name),
            request.Host,
            files,
            cancellationToken
        );
        return new Compiled(script.Image, script.Errors, script.Warnings);

        // A folder without __init__.py is a package too, and can be imported by itself.
        PythonModule? FindFolder(string name)
        {
            int next = Array.BinarySearch(names, $"{name}.", StringComparer.Ordinal);
            bool isFolder =
                names.ElementAtOrDefault(~next)?.StartsWith($"{name}.", StringComparison.Ordinal) == true
                && ModuleFiles.PathOf(files, name) is null
                && !LibrarySources.Has(name);
            return isFolder ? new PythonModule("", name.Replace('.', '/'), isPackage: true) : null;
        }
    }

    private static SourceRead ReadSource(VerifiedImage image, bool includesFiles) =>
        new(
            [.. PythonInterface.SourcesOf(image)],
            includesFiles ? [.. image.Files.Bundles.Select(bundle => bundle.Bytes)] : []
        );

    private static ReplayResult ReplayCalls(UpgradeTrial trial, HistorySpans history, int calls)
    {
        HistorySpans.Span recent = history.Recent(calls)!;
        ReplayResult replay = trial.ReplayCalls(recent.Snapshot, recent.Entries, calls);
        // Without the earlier calls, a deploy that closely follows another would not be checked at all.
        if (replay.Calls > 0 || history.BeforeUpgrade(calls) is not { } earlier)
            return replay;
        try
        {
            return trial.ReplayEarlierCalls(earlier.Snapshot, earlier.Entries, calls);
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or ReplayDivergenceException)
        {
            // Another release may have written that history. The instance itself has been tried.
            return ReplayResult.None;
        }
    }

    private NamesFound FindUndefinedNames(FindUndefinedNames request)
    {
        VerifiedImage? previous = request.Previous is null ? null : images.Verify(request.Previous);
        return new NamesFound([.. UndefinedNames.Find(images.Verify(request.Image), previous).Take(MaxUndefinedNames)]);
    }

    private UpgradeTried TryUpgrade(TryUpgrade request, CancellationToken cancellationToken)
    {
        ProgramContext context = images.ContextOf(request.History);
        var history = new HistorySpans(request.History.Stored);
        if (history.Latest is not { } latest)
            return new UpgradeTried(Fuel: 0);
        var trial = new UpgradeTrial(context, images.Load(request.Offer), engine, request.Now, cancellationToken);
        try
        {
            bool isService = context.Template.ProgramKind == ProgramKind.Service;
            UpgradeTried tried = Run(trial, history, latest, isService ? request.Calls : 0);
            return isService && trial.WaitsOnOldCode ? TryMove(request, tried, cancellationToken) : tried;
        }
        catch (OperationCanceledException)
        {
            // The node discards the outcome, and bills the fuel.
            return new UpgradeTried(trial.Fuel);
        }
    }

    private UpgradeTried TryMove(TryUpgrade request, UpgradeTried tried, CancellationToken cancellationToken)
    {
        var retry = new TryRetry(request.History, request.Offer, RetryMode.Resume, request.Now) { IsWaiting = true };
        (long fuel, RetryVerdict verdict) = new HistoryRetrier(retry, images, engine, cancellationToken).Run();
        return tried with
        {
            Fuel = tried.Fuel + fuel,
            WaitsOnOldCode = true,
            Obstacle = verdict is RetryVerdict.Rejected rejected
                ? $"{rejected.Message}{(rejected.Difference is null ? "" : $": {rejected.Difference}")}"
                : null,
        };
    }

    private static UpgradeTried Run(UpgradeTrial trial, HistorySpans history, HistorySpans.Span latest, int calls)
    {
        UpgradeOutcome? outcome = trial.Upgrade(latest.Snapshot, latest.Entries);
        if (outcome is not { Rejection: null })
            return new UpgradeTried(trial.Fuel) { Rejection = outcome?.Rejection, UpgradeFuel = outcome?.Fuel ?? 0 };
        ReplayResult? replay = calls > 0 ? ReplayCalls(trial, history, calls) : null;
        return new UpgradeTried(trial.Fuel)
        {
            Report = outcome.Report,
            UpgradeFuel = outcome.Fuel,
            Replay = replay,
            Warnings = [.. trial.Warnings],
        };
    }

    private StartTried TryStart(TryStart request, CancellationToken cancellationToken)
    {
        UpgradeOffer offer = images.Load(new OfferedVersion(request.Code, [], Obstacle: null));
        var context = new ProgramContext(request.Id, offer.Target.Template, offer.Target.Image, request.Options);
        var trial = new UpgradeTrial(context, offer, engine, request.Now, cancellationToken);
        try
        {
            string? failure = trial.Initialize(request.Limits);
            return new StartTried(trial.Fuel, failure);
        }
        catch (OperationCanceledException)
        {
            return new StartTried(trial.Fuel, Failure: null);
        }
    }

    private InterfaceWriter WriterOf(Blob image) => new(images.InterfaceOf(images.Verify(image)));

    private HistoryRestorer RestorerOf(RecordedHistory history) =>
        new(images.ContextOf(history), history.Stored, engine);
}
