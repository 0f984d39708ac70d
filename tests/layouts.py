"""Generates layouts of fixed-width files."""


def generate_layout(rng):
    columns = []
    for record_type in ("Header", "Detail", "Trailer"):
        start = 1
        for number in range(rng.randint(3, 7)):
            column = {"record_type": record_type, "name": f"Value {number}", "type": rng.choice(("N", "AN"))}
            if number and rng.random() < 0.3:
                column |= {"name": "Reserved", "filler": True}
            columns.append(column | {"start": start, "length": rng.randint(1, 12)})
            start += columns[-1]["length"]
    return columns
