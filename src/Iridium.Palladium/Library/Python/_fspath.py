# Separate from os.path, because os imports io, and both need these.
def fspath(path):
    if isinstance(path, (str, bytes)):
        return path
    if not hasattr(type(path), "__fspath__"):
        raise TypeError(f"expected str, bytes or os.PathLike object, not {type(path).__name__}")
    if not isinstance(text := path.__fspath__(), (str, bytes)):
        raise TypeError(f"expected {type(path).__name__}.__fspath__() to return str or bytes, not {type(text).__name__}")
    return text


def text_of(path):
    return path if isinstance(path := fspath(path), str) else path.decode("utf-8", "surrogateescape")
