# Runs in Iridium, on the rows of cpython-members.txt: prints those members and keywords that are not there.
there, methods = set(), {}

# An image has these only if its program names them.
hasattr(None, "gi_frame"), hasattr(None, "cr_frame")


def rejects(function, keyword):
    """Keywords are looked at in their order, and before anything is done: the second keeps the function from running."""
    try:
        function(**{keyword: None, "unknown": None})
    except Exception as error:
        text = str(error)
        return "no keyword" in text or "takes no arguments" in text or "keyword argument" in text and f"'{keyword}'" in text
    return False


def has(sample, name):
    """A property of an empty object can fail, as `ok` of a response without a status does."""
    try:
        return hasattr(sample, name)
    except TypeError:
        return True


def compare(owner, make, members):
    try:
        sample = make()
    except AttributeError as error:
        # The class itself is missing, as its module's row says.
        if not str(error).startswith("module"):
            raise
        return
    missing = []
    for member in members.split():
        name, _, keywords = member.rstrip(")").partition("(")
        if has(sample, name):
            there.add(name)
            missing += [f"{name}({one}=)" for one in keywords.split(",") if one and rejects(getattr(sample, name), one)]
        else:
            missing.append(name)
            # One plain word may well be the name of something else.
            if type(sample).__name__ != "module" and name[0].islower() and not (name.isalpha() and name.islower()):
                methods.setdefault(owner.split(".")[0], set()).add(name)
    if missing:
        print(owner, *missing)


def conclude():
    for module, names in methods.items():
        # The clients' names, such as as_dict and get_connection, are too common to reject on any object.
        if names - there and module not in ("httpx", "requests", "urllib3"):
            print(f"{module}.*", *sorted(names - there))
