# Classes that are found through their base only keep their order.
class Rule:
    pass


rules = [type(name, (Rule,), {}) for name in ("First", "Second", "Third")]
rules.reverse()
print([rule.__name__ for rule in Rule.__subclasses__()])
