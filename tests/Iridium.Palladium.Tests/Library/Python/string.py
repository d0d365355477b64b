# Letters by kind, templates, and formatting in steps.
import string

print(string.ascii_lowercase, string.ascii_uppercase, string.digits, string.punctuation, repr(string.whitespace))
print(string.capwords("  the  quick FOX "), string.capwords("a-b", "-"))
letter = string.Template("Dear $name, you owe $$${amount}0")
print(letter.substitute(name="Ann", amount=5), letter.safe_substitute(name="Bob"), letter.get_identifiers())
for template, values in (("$name $gone", {"name": 1}), ("cost $5", {}), ("two\nlines ${open", {})):
    try:
        print(string.Template(template).substitute(values))
    except (KeyError, ValueError) as error:
        print(type(error).__name__, error)


class Patient(string.Formatter):
    def get_value(self, key, args, kwargs):
        return kwargs.get(key, f"<{key}>") if isinstance(key, str) else args[key]


print(Patient().format("{0} {name} {gone} {size:>5}", 1, name="Ann", size=2))
print(string.Formatter().format("{0!r:>5}|{1.real}|{x[0]}|{{}}", "a", 5, x=[7]))
