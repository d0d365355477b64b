import asyncio
from contextvars import Context, ContextVar, Token, copy_context

tenant, depth = ContextVar("tenant"), ContextVar[int]("depth", default=0)
print(tenant.name, tenant.get("none"), depth.get(), depth.get(5), len(copy_context()))
try:
    tenant.get()
except LookupError as error:
    print(error.args == (tenant,))
first, second = tenant.set("ada"), tenant.set("bob")
print(first.old_value is Token.MISSING, second.old_value, second.var is tenant, Token.MISSING)
context = copy_context()
context.run(tenant.set, "eve")
print(tenant.get(), context[tenant], depth in context, [(var.name, value) for var, value in context.items()], Context().run(tenant.get, 1))
for misuse in lambda: depth.reset(first), lambda: context.run(tenant.reset, first), lambda: context.run(context.run, int), lambda: context[1]:
    try:
        misuse()
    except Exception as error:
        print(type(error).__name__)
tenant.reset(second)
tenant.reset(first)
print(tenant.get(None))


async def serve(name):
    inherited = tenant.get()
    tenant.set(name)
    await asyncio.sleep(0)
    return inherited, tenant.get()


async def main():
    tenant.set("main")
    print(await asyncio.gather(serve("a"), serve("b")), tenant.get())
    print(await asyncio.create_task(serve("c"), context=context), context[tenant])
    asyncio.get_running_loop().call_soon(lambda: print(tenant.set("callback").old_value))
    await asyncio.sleep(0)
    print(tenant.get())

asyncio.run(main())
print(tenant.get("unchanged"))


def decimal_contexts():
    import asyncio, contextvars
    from decimal import Decimal, Context, getcontext, localcontext, setcontext

    async def third(digits):
        with localcontext(prec=digits):
            await asyncio.sleep(0)
            inherited = await asyncio.create_task(precision())
            return Decimal(1) / 3, inherited

    async def precision():
        return getcontext().prec

    async def main():
        print(await asyncio.gather(third(2), third(4)), getcontext().prec)
        setcontext(Context(prec=7))

    getcontext().prec = 20
    asyncio.run(main())
    copied = contextvars.copy_context()
    copied.run(setcontext, Context(prec=9))
    print(getcontext().prec, copied.run(getcontext).prec, copied.copy().run(getcontext).prec, contextvars.Context().run(getcontext).prec)


decimal_contexts()
