# Levels, formats, handlers and the tree of loggers, all written to standard output.
import logging
import sys

logging.basicConfig(stream=sys.stdout, level=logging.INFO)
logging.info("plain %s and %05.1f", "text", 2.25)
logging.debug("below the level")
shop, cart = logging.getLogger("shop"), logging.getLogger("shop.cart")
shop.setLevel(logging.ERROR)
cart.warning("silent")
print(cart.getEffectiveLevel(), cart.parent, logging.getLogger("shop") is shop, logging.getLevelName(30))
handler = logging.StreamHandler(sys.stdout)
handler.setFormatter(logging.Formatter("[{levelname:<8}] {funcName}:{lineno} {message}", style="{"))
handler.addFilter(lambda record: "secret" not in record.getMessage())
cart.addHandler(handler)


def pay(amount):
    cart.error("paid %(amount)d", {"amount": amount})
    cart.critical("secret")


pay(5)
class Short(logging.Formatter):
    def formatException(self, info):
        return f"because of {info[1]!r}"


cart.propagate = False
handler.setFormatter(Short("%(message)s"))
try:
    {}["key"]
except KeyError:
    cart.exception("failed")
logging.addLevelName(45, "NOTICE")
shop.log(45, "named level")
logging.LoggerAdapter(shop, {"user": "ann"}).error("adapted")


class Collector(logging.Handler):
    records = []

    def emit(self, record):
        self.records.append((record.levelname, self.format(record)))


shop.addHandler(Collector())
shop.error("%s %s", 1, 2)
logging.disable(logging.CRITICAL)
shop.critical("off")
print(Collector.records, shop, handler)
