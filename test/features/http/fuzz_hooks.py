"""Hooks for Schemathesis, which take its requests past the gateway's first checks."""
import json
import os
import random

import schemathesis

dice = random.Random(os.environ["TEST_SEED"])
# Names and positions that exist, by the name of their parameter.
KNOWN = json.loads(os.environ["KNOWN_VALUES"])
VALUES = ("value", "text", "base64", "deleted")


def with_one_value(line):
    """The document cannot say that a line has exactly one value."""
    if not isinstance(line, dict) or dice.random() < 0.1:
        return line
    forms = [name for name in VALUES if name in line]
    kept = dice.choice(forms) if forms else "value"
    return {kept: 1, **{name: line[name] for name in line if name == kept or name not in forms}}


@schemathesis.hook
def before_call(_context, case, _kwargs):
    if case.path.endswith("/batch") and isinstance(case.body, list):
        case.body = [with_one_value(line) for line in case.body]
        # The document describes only the list, so half of the batches become lines here.
        if dice.random() < 0.5:
            case.body = "\n".join(json.dumps(line, default=repr) for line in case.body).encode()
    # A missing topic takes seconds, so most names are replaced.
    for parameters, share in ((case.path_parameters, 0.98), (case.query, 0.8)):
        if not isinstance(parameters, dict):
            continue
        for name in parameters:
            if name in KNOWN and dice.random() < (0.8 if name == "job" else share):
                parameters[name] = dice.choice(KNOWN[name])
        wait = str(parameters.get("waitMs"))
        if wait.isascii() and wait.isdigit() and 100 < int(wait) <= 25_000:
            parameters["waitMs"] = 100
