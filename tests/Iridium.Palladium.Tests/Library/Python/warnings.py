# Warnings that are kept, raised or left out.
import warnings


def old():
    warnings.warn("use new()", DeprecationWarning, stacklevel=2)
    return 1


with warnings.catch_warnings(record=True) as caught:
    warnings.simplefilter("always")
    old()
    warnings.warn("careful")
print([(item.category.__name__, str(item.message)) for item in caught])
warnings.filterwarnings("ignore", message="use")
print(old())
warnings.simplefilter("error")
for wrong in (old, lambda: warnings.warn("x", int)):
    try:
        wrong()
    except (DeprecationWarning, TypeError) as error:
        print(repr(error))
