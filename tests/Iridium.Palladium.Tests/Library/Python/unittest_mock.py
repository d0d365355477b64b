import asyncio
import os
import sys
import time
from unittest import mock
from unittest.mock import ANY, AsyncMock, DEFAULT, MagicMock, Mock, PropertyMock, call, create_autospec, mock_open, patch, seal, sentinel


def attempt(action):
    try:
        print(action())
    except (AssertionError, AttributeError, KeyError, StopIteration) as error:
        print(type(error).__name__, error)
    except TypeError:
        print("TypeError")


class Shop:
    rate = 19
    def price(self, item, count=1): return 5 * count
    async def fetch(self): return "real"
    @property
    def name(self): return "shop"
    @staticmethod
    def vat(cents): return cents // 5


m = Mock(return_value=3, **{"a.b.return_value": 4})
print(m(1, x=2), m.a.b(), m.call_args, m.call_args.kwargs, m.called, m.call_count, m.call_args == call(1, x=ANY))
m.c(1).d(2)
print(m.mock_calls, m.method_calls, m.mock_calls[-2:] == call.c(1).d(2).call_list(), m.call_args == ((1,), {"x": 2}))
m.assert_has_calls([call.c(1), call.a.b()], any_order=True)
for action in (lambda: m.assert_called_with(2), m.z.assert_called, m.z.assert_called_once, m.assert_not_called,
               lambda: m.assert_any_call(7), lambda: m.a.assert_has_calls([call.x()]), lambda: m.called_once,
               lambda: m.assert_called_once_with(1, x=2), lambda: len(m)):
    attempt(action)
m.reset_mock()
print(m.called, m.a.b.called, m(), repr(m.a.b).split(" id")[0], sentinel.a, sentinel.a is sentinel.a)
m.side_effect = [1, KeyError("k"), DEFAULT]
for _ in range(4):
    attempt(m)
del m.c
print(hasattr(m, "c"), Mock(wraps=Shop()).price("tea", 2), isinstance(Mock(spec=Shop), Shop))
attempt(lambda: Mock(spec=Shop).other)
attempt(lambda: setattr(Mock(spec_set=Shop), "other", 1))
seal(m)
attempt(lambda: m.new)

magic = MagicMock()
print(len(magic), list(magic), bool(magic), int(magic), 1 in magic, magic == magic, magic == 1, magic != 1, {magic: 1}[magic])
magic.__iter__.return_value = [1, 2]
magic.__getitem__.side_effect = lambda key: key * 2
magic.__str__ = lambda self: "text"
with magic as entered:
    print(list(magic), list(magic), magic[4], str(magic), entered is magic.__enter__.return_value)

with patch.object(Shop, "price", return_value=1) as price, patch.object(Shop, "name", new_callable=PropertyMock) as name:
    name.return_value = "other"
    print(Shop().price("tea"), price.call_args, Shop().name)
with patch.object(Shop, "price", autospec=True, return_value=2) as price, patch.object(Shop, "vat", autospec=True) as vat:
    print(Shop().price("tea", count=3), price.assert_called_with(ANY, "tea", 3), Shop().vat(5) is vat.return_value)
    attempt(lambda: Shop().price())
print(Shop().price("tea"), Shop().name, Shop().vat(50))
shop = create_autospec(Shop)()
shop.price("tea")
print(shop.price.assert_called_once_with(item="tea"), isinstance(shop, Shop))
attempt(shop.price)
attempt(patch.object(Shop, "nothing").start)


@patch("os.getcwd", return_value="/there")
@patch("time.time", return_value=5)
@patch.dict(os.environ, MODE="test")
@patch.multiple(Shop, rate=7, vat=DEFAULT)
def decorated(first, now, folder, vat):
    return first, time.time(), os.getcwd(), now.call_count, folder.call_count, os.environ["MODE"], Shop.rate, vat is Shop.vat


print(decorated(0), time.time() > 5, "MODE" in os.environ, Shop.rate)
with patch("builtins.open", mock_open(read_data="a\nb\n")) as opened:
    with open("x") as file:
        print(file.readline(), list(file), open("y").read(), opened.call_args_list)
with patch.dict(sys.modules, invented=Mock(value=8)):
    print(__import__("invented").value)
mock.patch.object(Shop, "rate", 0).start()
patch.stopall()
print(Shop.rate, "invented" in sys.modules)


@patch.object(Shop, "fetch", return_value="fake")
async def main(fetch):
    print(await Shop().fetch(), fetch.await_count, fetch.assert_awaited_once_with())
    client = AsyncMock()
    client.get.side_effect = [1, 2]
    client.__aiter__.return_value = "ab"
    async with client:
        print(await client.get("a"), await client.get("b"), client.get.await_args_list, [item async for item in client])


asyncio.run(main())
