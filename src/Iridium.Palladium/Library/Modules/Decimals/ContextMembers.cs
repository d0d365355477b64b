using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

/// <summary>
/// The members of <c>Context</c>: its settings, and the <c>Decimal</c> operations under those settings.
/// </summary>
internal static class ContextMembers
{
    /// <summary><c>MAX_PREC</c> and <c>MAX_EMAX</c> of CPython.</summary>
    private const long MaxSetting = 999_999_999_999_999_999;

    private static readonly string[] Settings =
    [
        "prec",
        "rounding",
        "Emin",
        "Emax",
        "capitals",
        "clamp",
        "flags",
        "traps",
    ];

    /// <summary>
    /// Context methods that map to the <c>Decimal</c> method of the same name, or of the name after the colon.
    /// </summary>
    private static readonly (string Parameters, string Names)[] Operations =
    [
        (
            "self, a, /",
            "plus:__pos__ minus:__neg__ abs:__abs__ to_sci_string:__str__ copy_decimal:__copy__ sqrt exp ln log10 logb "
                + "to_integral to_integral_value to_integral_exact to_eng_string copy_abs copy_negate canonical "
                + "next_plus next_minus "
                + "normalize number_class is_finite is_infinite is_nan is_qnan is_snan is_normal is_signed is_zero"
        ),
        (
            "self, a, b, /",
            "add:__add__ subtract:__sub__ multiply:__mul__ divide:__truediv__ remainder:__mod__ "
                + "divide_int:__floordiv__ "
                + "divmod:__divmod__ quantize compare max min copy_sign remainder_near same_quantum scaleb"
        ),
        ("self, a, b, modulo=", "power:__pow__"),
        ("self, a, b, c, /", "fma"),
    ];

    public static MemberTable Table { get; } = Make();

    public static void Set(DecimalContext context, string name, Value value)
    {
        Value plain = PlainData.Unwrap(value);
        if (name == "rounding")
        {
            context.Rounding = DecimalContext.RoundingOf(plain.String);
            return;
        }
        if (name is "flags" or "traps")
        {
            context.Meter.Work(4L * ((plain.Ref as ListObject)?.Count ?? 0));
            SetSignals(name == "flags" ? context.Flags : context.Traps, plain);
            return;
        }
        if (!plain.IsIntegral)
            throw ProgramErrors.NotAnInteger(value);
        long Within(long lowest, long highest, string range) =>
            plain.Bits >= lowest && plain.Bits <= highest
                ? plain.Bits
                : throw ProgramErrors.Value($"valid range for {name} is {range}");
        switch (name)
        {
            case "prec":
                context.Precision = Within(1, MaxSetting, "[1, MAX_PREC]");
                break;
            case "Emin":
                context.Emin = Within(-MaxSetting, 0, "[MIN_EMIN, 0]");
                break;
            case "Emax":
                context.Emax = Within(0, MaxSetting, "[0, MAX_EMAX]");
                break;
            case "capitals" or "clamp":
                if (plain.Bits != Get(context, name).Bits)
                    throw new ProgramError(
                        ErrorKind.NotImplementedError,
                        $"{name} of a decimal context cannot be changed in Iridium"
                    );
                break;
            default:
                throw ProgramErrors.Type($"'{name}' is an invalid keyword argument for this function");
        }
    }

    private static MemberTable Make()
    {
        var table = new MemberTable
        {
            {
                "__new__",
                "cls, prec=None, rounding=None, Emin=None, Emax=None, capitals=None, clamp=None, flags=None, "
                    + "traps=None",
                New
            },
            { "__repr__", "self, /", (ref call) => call.NewString(Self(ref call).Describe()) },
            { "create_decimal", "self, a='0', /", Create },
            {
                "create_decimal_from_float",
                "self, f, /",
                (ref call) => Finish(ref call, DecimalObject.Of(call.Float(1)))
            },
            { "Etiny", "self, /", (ref call) => Self(ref call).Emin - Self(ref call).Precision + 1 },
            { "Etop", "self, /", (ref call) => Self(ref call).Emax - Self(ref call).Precision + 1 },
            { "__copy__", "self, /", (ref call) => Self(ref call).Copy(call.Heap) },
            { "copy", "self, /", (ref call) => Self(ref call).Copy(call.Heap) },
            { "clear_flags", "self, /", (ref call) => Clear(Self(ref call).Flags) },
            { "clear_traps", "self, /", (ref call) => Clear(Self(ref call).Traps) },
        };
        foreach (string name in Settings)
        {
            table.Add(
                name,
                (ref call) => Get(Self(ref call), name),
                (ref call) =>
                {
                    Set(Self(ref call), name, call[1]);
                    return Value.None;
                }
            );
        }
        AddOperations(table);
        return table;
    }

    [Bounded("It builds a static table.")]
    private static void AddOperations(MemberTable table)
    {
        foreach ((string parameters, string names) in Operations)
        foreach (string[] name in names.Split(' ').Select(name => name.Split(':')))
            table.Add(name[0], parameters, (ref call) => Apply(ref call, name[^1]));
    }

    /// <summary>Runs a <c>Decimal</c> method with this context as the current one.</summary>
    private static Value Apply(ref NativeCall call, string name)
    {
        var method = (NativeFunction)DecimalMembers.Table.Members[name].Ref!;
        Value[] arguments = call.Meter.Scratch<Value>(method.Parameters.Count);
        for (int index = 1; index <= arguments.Length; index++)
            arguments[index - 1] =
                index < call.Count && call.Has(index) ? DecimalMembers.Other(ref call, index) : Value.None;
        var inner = new NativeCall(call.Machine, arguments, method);
        DecimalContext outer = DecimalMembers.Context(ref call);
        call.Heap.ArithmeticContext = Self(ref call);
        try
        {
            return method.Code(ref inner);
        }
        finally
        {
            call.Heap.ArithmeticContext = outer;
        }
    }

    private static Value Create(ref NativeCall call)
    {
        // Converting a float exactly and rounding it takes several microseconds, even for a short result.
        if (PlainData.Unwrap(call[1]).IsFloat)
            call.Work(50);
        return Finish(ref call, DecimalMembers.Read(ref call, Self(ref call)));
    }

    private static DecimalContext Self(ref NativeCall call) => call.Object<DecimalContext>(0);

    private static Value Finish(ref NativeCall call, DecimalObject number) =>
        DecimalMembers.Charged(ref call, Self(ref call).Finish(number.Charge(call.Meter)));

    private static Value New(ref NativeCall call)
    {
        DecimalContext context = DecimalModule.NewContext(call.Machine);
        for (int index = 0; index < Settings.Length; index++)
            if (!call[index + 1].IsNone)
                Set(context, Settings[index], call[index + 1]);
        return context;
    }

    private static Value Get(DecimalContext context, string name) =>
        name switch
        {
            "prec" => context.Precision,
            "rounding" => DecimalContext.RoundingNames[(int)context.Rounding],
            "Emin" => context.Emin,
            "Emax" => context.Emax,
            "flags" => context.Flags,
            "traps" => context.Traps,
            "capitals" => context.IsLower ? 0 : 1,
            _ => context.IsClamped ? 1 : 0,
        };

    private static Value Clear(DictObject signals)
    {
        foreach (string name in DecimalSignals.Names)
            DecimalContext.Set(signals, name, false);
        return Value.None;
    }

    /// <summary>Sets exactly the signals in a list.</summary>
    private static void SetSignals(DictObject signals, Value given)
    {
        ReadOnlySpan<Value> items = given.Ref is ListObject list ? list.Items : default;
        foreach (string name in DecimalSignals.Names)
        {
            bool isSet = given.Ref is DictObject dict && DecimalContext.IsSet(dict, name);
            foreach (Value item in items)
                isSet |= item.Ref == DecimalSignals.Types[name];
            DecimalContext.Set(signals, name, isSet);
        }
    }
}
