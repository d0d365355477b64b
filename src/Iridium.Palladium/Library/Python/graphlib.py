from _types import GenericAlias


class CycleError(ValueError):
    pass


class TopologicalSorter:
    __class_getitem__ = classmethod(GenericAlias)

    def __init__(self, graph=None):
        self._successors = {}
        self._waits = {}                       # the number of pending predecessors
        self._ready = None
        self._out = set()
        for node, predecessors in (graph or {}).items():
            self.add(node, *predecessors)

    def add(self, node, *predecessors):
        if self._ready is not None:
            raise ValueError("Nodes cannot be added after a call to prepare()")
        for one in (node, *predecessors):
            self._successors.setdefault(one, [])
            self._waits.setdefault(one, 0)
        self._waits[node] += len(predecessors)
        for one in predecessors:
            self._successors[one].append(node)

    def prepare(self):
        if self._ready is not None:
            raise ValueError("cannot prepare() more than once")
        self._ready = [node for node, count in self._waits.items() if not count]
        seen, path, branches = set(), {}, [iter(self._successors)]
        while branches:
            for node in branches[-1]:
                if node in path:
                    raise CycleError("nodes are in a cycle", [*path, node][path[node]:])
                if node not in seen:
                    seen.add(node)
                    path[node] = len(path)
                    branches.append(iter(self._successors[node]))
                    break
            else:
                branches.pop()
                if path:
                    path.popitem()

    def _prepared(self):
        if self._ready is None:
            raise ValueError("prepare() must be called first")
        return self._ready

    def get_ready(self):
        nodes, self._ready = tuple(self._prepared()), []
        self._out.update(nodes)
        return nodes

    def is_active(self):
        return bool(self._prepared() or self._out)

    __bool__ = is_active

    def done(self, *nodes):
        ready = self._prepared()
        for node in nodes:
            if node not in self._waits:
                raise ValueError(f"node {node!r} was not added using add()")
            if node not in self._out:
                early = self._waits[node] or node in ready
                what = "not passed out (still not ready)" if early else "already marked done"
                raise ValueError(f"node {node!r} was {what}")
            self._out.remove(node)
            for successor in self._successors[node]:
                self._waits[successor] -= 1
                if not self._waits[successor]:
                    ready.append(successor)

    def static_order(self):
        self.prepare()
        while nodes := self.get_ready():
            yield from nodes
            self.done(*nodes)
