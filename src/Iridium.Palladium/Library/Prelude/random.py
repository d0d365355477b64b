def random_seed(generator):
    seed = 0
    for part in range(4):
        seed = (seed << 32) + (generator.ask() & 0xFFFFFFFF)
    generator.seed(seed)


def random_begin(function, place, arguments):
    random_seed(arguments[0])
    return function(*arguments)


def random_choice(generator, sequence):
    if not len(sequence):
        raise IndexError("Cannot choose from an empty sequence")
    return sequence[generator.randrange(len(sequence))]


def random_shuffle(generator, items):
    for index in range(len(items) - 1, 0, -1):
        other = generator.randrange(index + 1)
        items[index], items[other] = items[other], items[index]


def random_sample(generator, population, count):
    if isinstance(population, (set, frozenset, dict)) or not hasattr(population, "__getitem__"):
        raise TypeError("Population must be a sequence.  For dicts or sets, use sorted(d).")
    return [population[index] for index in generator.sample(range(len(population)), count)]


def random_sample_counted(generator, population, count, counts):
    counts = [*counts]
    if len(counts) != len(population):
        raise ValueError("The number of counts does not match the population")
    total = sum(counts)
    if not isinstance(total, int):
        raise TypeError("Counts must be integers")
    if total <= 0:
        raise ValueError("Total of counts must be greater than zero")
    for index in range(1, len(counts)):
        counts[index] += counts[index - 1]
    return [population[bisect_items(counts, place, 0, None, None, True, False)] for place in generator.sample(range(total), count)]


def random_choices(generator, population, weights, sums, count):
    return [population[index] for index in generator.choices(range(len(population)), weights, cum_weights=sums, k=count)]
