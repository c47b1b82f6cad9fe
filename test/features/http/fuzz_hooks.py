"""Hooks for Schemathesis, which take its requests past the gateway's first checks."""
import json
import os
import random

import schemathesis

dice = random.Random(os.environ["TEST_SEED"])
# Names and positions that exist, by the name of their parameter.
KNOWN = json.loads(os.environ["KNOWN_VALUES"])
VALUES = ("value", "text", "base64", "deleted")


@schemathesis.serializer("application/x-ndjson")
def as_lines(_context, body):
    """The document describes one line, and cannot say that a line has exactly one value."""
    if isinstance(body, bytes):
        return body
    if isinstance(body, dict) and dice.random() < 0.8:
        forms = [name for name in VALUES if name in body]
        kept = dice.choice(forms) if forms else "value"
        body = {kept: 1, **{name: body[name] for name in body if name == kept or name not in forms}}
    return "\n".join([json.dumps(body, default=repr)] * dice.randint(1, 3)).encode()


@schemathesis.hook
def before_call(_context, case, _kwargs):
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
