class AttributesImpl:
    def __init__(self, attrs):
        self._attrs = attrs

    def _known(self, name):
        if name not in self._attrs:
            raise KeyError(name)
        return name

    def __len__(self): return len(self._attrs)
    def __getitem__(self, name): return self._attrs[name]
    def __contains__(self, name): return name in self._attrs
    def keys(self): return list(self._attrs.keys())
    def values(self): return list(self._attrs.values())
    def items(self): return list(self._attrs.items())
    def get(self, name, alternative=None): return self._attrs.get(name, alternative)
    def copy(self): return type(self)(self._attrs)
    def getType(self, name): return "CDATA"

    getLength = __len__
    getValue = getValueByQName = __getitem__
    getNames = getQNames = keys
    getNameByQName = getQNameByName = _known
