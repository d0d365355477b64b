using System.Runtime.CompilerServices;
using BitFaster.Caching.Lru;
using Iridium.Palladium;
using Iridium.Palladium.Queries;
using Iridium.Runtime.Deployments;
using Iridium.Runtime.Execution;
using Iridium.Vm.Image;

namespace Iridium.Runtime.Workers;

/// <summary>Verifies images, and keeps what has been derived from them. It is thread-safe.</summary>
internal sealed class ImageCache
{
    /// <summary>
    /// The node decides how long a blob is kept, and with it the decoded image. A program keeps its own.
    /// </summary>
    private readonly ConditionalWeakTable<Blob, Lazy<VerificationResult>> _images = [];

    /// <summary>
    /// The images by their hashes. The node sends an image again once it has sent many others, but its tenant pays for
    /// only one copy, so programs that open later must get the one that is in use.
    /// </summary>
    private readonly Dictionary<string, WeakReference<VerifiedImage>> _inUse = [];

    private int _countAfterSweep;

    private readonly ConditionalWeakTable<VerifiedImage, Lazy<PythonInterface>> _interfaces = [];

    /// <summary>Each entry holds a decoded image.</summary>
    private readonly ConcurrentLru<(VerifiedImage Image, string Module, string Expression), CompiledQuery> _queries =
        new(96);

    /// <exception cref="RequestRejectedException">The image is invalid.</exception>
    public VerifiedImage Verify(Blob image)
    {
        VerificationResult result = ResultOf(image);
        return result.Image ?? throw new RequestRejectedException($"The image is invalid: {result.Error!.Message}");
    }

    /// <returns>Null for a prompt.</returns>
    /// <exception cref="InvalidDataException">This release cannot run the image.</exception>
    public VerifiedImage? Find(StoredVersion version)
    {
        if (version.Image is null)
            return null;
        VerificationResult result = ResultOf(version.Image);
        return result.Image
            ?? throw new InvalidDataException(
                $"This version of Iridium cannot run the stored image: {result.Error!.Message}"
            );
    }

    public UpgradeOffer Load(OfferedVersion offer) =>
        new(Load(offer.Target), offer.Watches) { Obstacle = offer.Obstacle };

    /// <summary>Returns what a replay of a history needs.</summary>
    public ProgramContext ContextOf(RecordedHistory history)
    {
        ProgramVersion current = Load(history.Versions[0]);
        return new ProgramContext(history.Id, current.Template, current.Image, history.Options)
        {
            OtherVersions = history.Versions.ToDictionary(version => version.Template.Hash, Load),
        };
    }

    /// <summary>A deployment's first calls often arrive together, and only one of them parses its source.</summary>
    public PythonInterface InterfaceOf(VerifiedImage image)
    {
        try
        {
            return _interfaces.GetOrAdd(image, static read => new(() => PythonInterface.Of(read))).Value;
        }
        catch (OutOfMemoryException)
        {
            _interfaces.Remove(image);
            throw;
        }
    }

    /// <param name="isNew">Whether it had to be compiled.</param>
    /// <exception cref="Palladium.InvalidScriptException">The expression is invalid.</exception>
    public CompiledQuery Compile(VerifiedImage image, string module, string expression, out bool isNew)
    {
        isNew = !_queries.TryGet((image, module, expression), out CompiledQuery? query);
        query ??= QueryCompiler.Compile(image, module, expression);
        if (isNew)
            _queries.AddOrUpdate((image, module, expression), query);
        return query;
    }

    public ProgramVersion Load(StoredVersion version) => new(version.Template, Find(version)!);

    private VerificationResult ResultOf(Blob image) =>
        _images.GetOrAdd(image, static (blob, cache) => new(() => cache.Decode(blob)), this).Value;

    private VerificationResult Decode(Blob blob)
    {
        lock (_inUse)
        {
            if (
                _inUse.GetValueOrDefault(blob.Hash) is { } reference
                && reference.TryGetTarget(out VerifiedImage? known)
            )
                return new VerificationResult(known, null);
        }
        VerificationResult result = Verifier.Verify(blob.Bytes, Vm.Isa.Limits.Default, StandardLibrary.Instance);
        if (result.Accepted)
            Remember(blob.Hash, result.Image);
        return result;
    }

    private void Remember(string hash, VerifiedImage image)
    {
        lock (_inUse)
        {
            _inUse[hash] = new WeakReference<VerifiedImage>(image);
            if (_inUse.Count <= 2 * _countAfterSweep)
                return;
            foreach ((string key, WeakReference<VerifiedImage> reference) in _inUse)
            {
                if (!reference.TryGetTarget(out _))
                    _inUse.Remove(key);
            }
            _countAfterSweep = _inUse.Count;
        }
    }
}

/// <summary>A request cannot be carried out. The message is for the user who made it.</summary>
internal sealed class RequestRejectedException(string message) : Exception(message);
