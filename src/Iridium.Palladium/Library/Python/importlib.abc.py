from abc import ABC as _ABC


class Loader(_ABC):
    def create_module(self, spec): return None


class MetaPathFinder(_ABC):
    def invalidate_caches(self): pass


class PathEntryFinder(_ABC):
    def invalidate_caches(self): pass
