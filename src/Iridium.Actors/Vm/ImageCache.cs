using System.Collections.Concurrent;
using Iridium.Palladium.Library;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Actors;

/// <summary>Verified images, each once for all programs made of it, and only for as long as one of them runs. Decoded,
/// a small one of Python takes some hundred kilobytes.</summary>
internal sealed class ImageCache(Limits limits)
{
    private const int SweptFrom = 100;

    private readonly ConcurrentDictionary<string, WeakReference<VerifiedImage>> _images = new();
    private int _sweepAt = SweptFrom;

    /// <summary>Kept although its programs may run elsewhere: the next one is often made of it too.</summary>
    public VerifiedImage? Latest { get; private set; }

    public VerifiedImage? Find(string key) =>
        _images.TryGetValue(key, out WeakReference<VerifiedImage>? known)
            && known.TryGetTarget(out VerifiedImage? image) ? image : null;

    /// <param name="key">Tells this image from others.</param>
    public VerificationResult Verify(string key, byte[] image)
    {
        if (Find(key) is { } known) return new VerificationResult(known, null);
        VerificationResult verification = Verifier.Verify(image, limits, StandardLibrary.Instance);
        // The store knows it by the hash of the verified one.
        if (verification.Image is { } verified)
            _images[key] = _images[Convert.ToHexString(verified.Hash.Span)] = new WeakReference<VerifiedImage>(
                Latest = verified);
        if (_images.Count > _sweepAt) Sweep();
        return verification;
    }

    private void Sweep()
    {
        foreach (KeyValuePair<string, WeakReference<VerifiedImage>> entry in _images)
            if (!entry.Value.TryGetTarget(out _)) _images.TryRemove(entry);
        _sweepAt = SweptFrom + 2 * _images.Count;
    }
}
