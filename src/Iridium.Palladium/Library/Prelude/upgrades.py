def track_reads(variables, read):
    def tracked(method):
        def access(self, name, *default):
            read.add(name)
            return method(self, name, *default)
        return access
    return type("dict", (dict,), {name: tracked(getattr(dict, name)) for name in ("__getitem__", "get", "pop")})(variables)


def are_same_key(left, right):
    return bool(left is right or left == right)
