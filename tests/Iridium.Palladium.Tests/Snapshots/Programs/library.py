# Objects of the library that hold others, or are in the middle of their work.
import json
import time
from datetime import datetime, timedelta, tzinfo
from decimal import Decimal

third = Decimal(2) / 3
print(third, len(range(3)), json.dumps(1j, default=str), json.dumps([third], default=lambda value: str(value)))


class East(tzinfo):
    def utcoffset(self, dt): return timedelta(hours=2)


print(datetime(2024, 1, 1, tzinfo=East()), time.gmtime(0).tm_zone)
