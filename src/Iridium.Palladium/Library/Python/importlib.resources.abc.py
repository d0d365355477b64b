from typing import Protocol as _Protocol, runtime_checkable as _runtime_checkable


class TraversalError(Exception):
    pass


@_runtime_checkable
class Traversable(_Protocol):
    """The part of pathlib.Path that reads a tree of resources."""

    def iterdir(self): ...
    def is_dir(self): ...
    def is_file(self): ...
    def joinpath(self, *descendants): ...
    def open(self, mode="r", *args, **kwargs): ...
    def __truediv__(self, child): return self.joinpath(child)

    def read_bytes(self):
        with self.open("rb") as file:
            return file.read()

    def read_text(self, encoding=None):
        with self.open(encoding=encoding) as file:
            return file.read()
