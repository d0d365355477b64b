import configparser, io

TEXT = """
[DEFAULT]
Home = /srv
# a comment
[web]
port: 80
root = %(home)s/www ; kept
motd = one

  two
  100%%
secure = yes
[db]
bad = %(missing)s
loop = %(loop)s
odd = 5%
"""


def attempt(function, *args, **kwargs):
    try:
        print(repr(function(*args, **kwargs)))
    except (configparser.Error, ValueError, KeyError, TypeError) as error:
        print(type(error).__name__, error)


config = configparser.ConfigParser(converters={"words": str.split})
config.read_string(TEXT)
web = config["web"]
print(config.sections(), list(config), dict(web), config.items("web", raw=True), len(web))
print(web.getint("port"), web.getboolean("secure"), web.getfloat("none", 1.5), web.getwords("motd"), web.get("none"))
print(config.get("web", "root", vars={"home": "~"}), config.getint("none", "a", fallback=3), "HOME" in web)
for section, option in ("db", "bad"), ("db", "loop"), ("db", "odd"), ("db", "none"), ("none", "a"):
    attempt(config.get, section, option)
attempt(config.getboolean, "web", "port")
attempt(config.set, "web", "a", 1)
attempt(config.set, "web", "a", "5%")
attempt(config.add_section, "web")
config["new"] = {"Count": 1}
del config["db"], web["secure"]
config.write(out := io.StringIO())
print(out.getvalue())
for text in "a = 1", "[a]\n[a]", "[a]\nb = 1\nB = 2", "[a]\nword\n= 1":
    attempt(configparser.ConfigParser().read_string, text)

config = configparser.ConfigParser(
    interpolation=configparser.ExtendedInterpolation(), allow_no_value=True, inline_comment_prefixes=";")
config.read_string("[a]\nx = 1 ; gone\ny = ${x}$$\nflag\n[b]\nz = ${a:y};kept")
print(config["b"]["z"], config["a"]["flag"], config.read("none.ini"))
