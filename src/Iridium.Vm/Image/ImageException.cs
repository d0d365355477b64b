namespace Iridium.Vm.Image;

/// <summary>An image is invalid, or so is other data in the format of <see cref="ByteWriter"/>.</summary>
internal sealed class ImageException(string message) : Exception(message);
