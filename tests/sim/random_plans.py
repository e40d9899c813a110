"""Plans as people write them: short, with default settings, and without regard for what a cluster can survive."""

import random

KEYS = ("anna", "bill", "cleo")
HELD = ("pre-vote", "vote", "vote-reply", "append", "append-reply", "heartbeat", "heartbeat-reply", "request", "reply")


def action(rng: random.Random, nodes: int, has_standby: bool) -> str:
    node, key, other_key = rng.randint(1, nodes), *rng.sample(KEYS, 2)
    choices = [f"put {node} {key} {rng.randint(-5, 500)}", f"get {node} {key}", f"get {node} anna bill cleo",
               f"transfer {node} {key} {other_key} {rng.randint(1, 30)}", f"start {node}"] * 3
    choices += [f"kill {node}", f"power {node}", f"pause {node} 3000", f"stall {node} 3000", f"cut {node}", "heal"]
    if nodes > 1:
        other = rng.choice([each for each in range(1, nodes + 1) if each != node])
        choices += [f"{verb} {node} {other}" for verb in ("cut", "mute", "heal")]
        choices += [f"hold {node} {other} {rng.choice(HELD)} 2000", f"when {other} appends power {node}"]
    if has_standby:
        return rng.choice([*choices, "promote"])
    choices += [f"damage {node}", f"wipe {node}", f"replace {node}", *["add"][:7 - nodes]]
    return rng.choice(choices)


def script(seed: int) -> str:
    """What a reader who clicks at random makes of the page of `play`."""
    rng = random.Random(seed)
    nodes, standby = rng.choice([(3, 0)] * 6 + [(1, 0), (2, 0), (5, 0), (1, 1), (3, 1)])
    lines = ["drumlin-plan 1", f"seed {seed}", f"nodes {nodes}", f"shards {rng.randint(1, 3)}", "duration_ms 0",
             f"audit_ms {rng.choice([0, 0, 2000])}"]
    if standby:
        lines += [f"standby nodes {standby}", f"max_lag_ms {rng.choice([0, 5000])}"]
    at = 0.0
    for _ in range(rng.randint(1, 16)):
        at += rng.choice([0, 20, 60, 1000, 5000]) * rng.random()
        lines.append(f"at {at:.3f} {action(rng, nodes + standby, standby > 0)}")
        nodes += lines[-1].endswith(" add")
    return "\n".join(lines) + "\n"


def fault(rng: random.Random, nodes: int) -> str:
    node, ms = rng.randint(1, nodes), rng.choice([100, 1000, 5000])
    choices = [f"{kind} {node} {number} 0" for number, kinds in (
        (1, ("crash", "power", "power_all", "read_error", "write_error", "sync_error")),
        (ms, ("replace", "new_disk", "rollback", "pause", "stall", "refuse", "kill_all")),
        (0, ("restart", "stop", "image", "cut_clients", "drain", "resume", "diverge"))) for kind in kinds]
    choices += [f"rot {node} {rng.randint(1, 99)} 0", f"replace {node} {ms} 0", f"full {node} 0 {ms}", "heal 0 0 0",
                f"clock {node} {ms} 0", f"latency 50 {ms} 0", f"slow_disk {node} 10 {ms}", f"replicas {node} 1 0"]
    if nodes > 1:
        choices += [f"{kind} {1 << (node - 1)} 0 0" for kind in ("partition", "one_way")]
    return rng.choice(choices)


def with_faults(seed: int) -> str:
    """A few "op" and "fault" lines."""
    rng = random.Random(seed)
    nodes = rng.choice([1, 2, 3, 3, 3, 3, 4, 5])
    lines = ["drumlin-plan 1", f"seed {seed}", f"nodes {nodes}", f"shards {rng.randint(1, 3)}",
             "buckets 1", "clients 1"]
    lines += [f"op 0 {rng.choice([100, 400, 3000])} {rng.randint(1, nodes)} {what} 0 {rng.randint(0, 1)} 1 signed"
              for what in ["put", *rng.choices(["put", "get", "delete"], k=rng.randint(0, 4))]]
    lines += [f"fault {rng.randint(0, rng.choice([400, 4000]))} {fault(rng, nodes)}" for _ in range(rng.randint(1, 3))]
    return "\n".join(lines) + "\n"
