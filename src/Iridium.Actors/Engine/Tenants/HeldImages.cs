using System.Collections.Concurrent;
using Iridium.Vm.Image;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>
/// The images that one tenant's programs hold on a node. An image can carry many megabytes of packages, and the
/// store keeps those once for any number of images, so the limit on stored bytes does not bound them.
/// </summary>
/// <remarks>
/// Programs share an image, so only one of its holders pays for it. Any thread can call <see cref="Find"/>. The other
/// methods run under the lock of the <see cref="MemoryBudget"/>.
/// </remarks>
internal sealed class HeldImages
{
    /// <summary>The size of the prelude, which every Python image has and a worker decodes only once.</summary>
    private const int PreludeBytes = 110 << 10;

    /// <summary>What a worker needs for each image to use the shared prelude.</summary>
    private const int PreludeUseBytes = 80 << 10;

    /// <summary>How many times larger code is once a worker has decoded it.</summary>
    private const int DecodedFactor = 7;

    private readonly ConcurrentDictionary<string, Holding> _holdings = new(concurrencyLevel: 1, capacity: 1);

    /// <summary>
    /// Estimates the memory of an image: its bytes in the node, and its files and decoded code in the worker. The
    /// node reads only the header for that.
    /// </summary>
    public static long BytesOf(Blob image)
    {
        long files = ImageFormat.FilesLengthOf(image.Bytes.Span);
        long code = Math.Max(0, image.Bytes.Length - files - PreludeBytes);
        return image.Bytes.Length + files + PreludeUseBytes + DecodedFactor * code;
    }

    public Blob? Find(string hash) => _holdings.GetValueOrDefault(hash)?.Image;

    /// <returns>Whether the holder now pays for the image.</returns>
    public bool Add(Blob image, MemoryBudget.Reservation holder)
    {
        if (_holdings.TryGetValue(image.Hash, out Holding? holding))
        {
            holding.Others.Add(holder);
            return false;
        }
        _holdings[image.Hash] = new Holding(image);
        return true;
    }

    /// <param name="heir">The holder that pays from now on, if this one has paid and there is another.</param>
    /// <returns>Whether the holder has paid for the image.</returns>
    public bool Remove(Blob image, MemoryBudget.Reservation holder, out MemoryBudget.Reservation? heir)
    {
        heir = null;
        Holding holding = _holdings[image.Hash];
        if (holding.Others.Remove(holder))
            return false;
        heir = holding.Others.FirstOrDefault();
        if (heir is null)
            _holdings.TryRemove(image.Hash, out _);
        else
            holding.Others.Remove(heir);
        return true;
    }

    private sealed record Holding(Blob Image)
    {
        /// <summary>The holders that do not pay.</summary>
        public HashSet<MemoryBudget.Reservation> Others { get; } = [];
    }
}
