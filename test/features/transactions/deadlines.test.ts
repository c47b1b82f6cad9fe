// Deadlines of states: they pass exactly once, without a further record, and never early.
import { silentLogger } from "@stratalog/base";
import { json, string } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { describe, expect, it, onTestFinished } from "vitest";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const SERDES = { key: string, value: json() };

/** Reports a key in the topic "silent" when it has had no record for half an hour. */
const WATCH = {
  handler: ({ value }, { states }) => states.set("last", value, { expiresInMs: 30 * MINUTE_MS }),
  onExpiry: ({ key, state }) => ({ topic: "silent", key, value: state }),
};

async function newRig(partitions = 1) {
  const cluster = await startTestCluster({ clock: "virtual" });
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_fields, text) => warnings.push(text) };
  const log = cluster.connect({ logger });
  onTestFinished(async () => {
    await log.close();
    await cluster.stop();
  });
  for (const name of ["raw", "beats", "silent"]) {
    await log.admin().createTopic({ name, partitions });
  }
  const start = (group: string, topics: string[], options) => {
    const consumer = log.consumer({ group, topics, ...SERDES });
    const running = consumer.transform(options);
    running.catch(() => {});
    const caughtUp = () => {
      const waits = topics.map((topic) => log.admin().waitForGroup(group, { topic, to: "end" }));
      return Promise.race([running, Promise.all(waits)]);
    };
    const finish = () => caughtUp().finally(() => consumer.close());
    return { consumer, running, caughtUp, finish };
  };
  const read = async (topic: string) => {
    const records = await Array.fromAsync(log.replay({ topic, ...SERDES }));
    return records.map(({ key, value }) => `${key}=${value}`);
  };
  return {
    cluster,
    log,
    warnings,
    start,
    read,
    send: (topic: string, key: string, value: unknown, more = {}) =>
      log.producer().send({ topic, key, value, ...more }),
    watch: (options = {}) =>
      start("watch", ["beats"], { states: { topic: "devices" }, ...WATCH, ...options }),
    /** A transform without states in front of the watch. */
    relay: () =>
      start("relay", ["raw"], { handler: ({ key, value }) => ({ topic: "beats", key, value }) }),
    silent: () => read("silent").then((texts) => texts.toSorted()),
    stored: async (topic = "devices") => {
      const fold = (_state, record) => record.value ?? undefined;
      const view = await log.materialize({ topic, ...SERDES, fold });
      return [...view.entries()].map(([key]): string => JSON.parse(key).join(".")).toSorted();
    },
  };
}

describe("a deadline", () => {
  it("passes without a further record, and survives a restart", async () => {
    const { cluster, send, watch, silent, stored } = await newRig(3);
    for (const key of ["a", "b", "c"]) await send("beats", key, 1);
    await watch().finish();
    await cluster.advance(20 * MINUTE_MS);
    await send("beats", "b", 2);
    await watch().caughtUp();
    await cluster.advance(20 * MINUTE_MS);
    await expect.poll(silent).toEqual(["a=1", "c=1"]);
    expect(await stored()).toEqual(["b.last"]);
    await cluster.advance(20 * MINUTE_MS);
    await expect.poll(silent).toEqual(["a=1", "b=2", "c=1"]);
  });

  it("waits for a backlog, in which a key's own record ends its earlier session", async () => {
    const { cluster, send, watch, silent } = await newRig();
    for (const key of ["alive", "dead", "back"]) await send("beats", key, 0);
    await watch().finish();
    for (let round = 1; round <= 4; round++) {
      await cluster.advance(20 * MINUTE_MS);
      await send("beats", "alive", round);
    }
    await send("beats", "back", 1);
    // The deadlines are checked several times while the first handler waits.
    const handler = async (record, context) => {
      if (record.value === 1) await new Promise((resolve) => setTimeout(resolve, 700));
      WATCH.handler(record, context);
    };
    await watch({ handler }).caughtUp();
    await expect.poll(silent).toEqual(["back=0", "dead=0"]);
  });

  it("of one key does not depend on the wrong date of another", async () => {
    const { cluster, send, watch, silent } = await newRig();
    await send("beats", "right", 1);
    await send("beats", "future", 1, { timestamp: new Date("2099-01-01") });
    await send("beats", "past", 1, { timestamp: new Date("2001-01-01") });
    const handler = (record, { states }) =>
      states.set("last", 1, { expiresInMs: record.key === "clock" ? 1 : 30 * MINUTE_MS });
    await send("beats", "clock", 1);
    await watch({ handler }).caughtUp();
    await expect.poll(silent).toEqual(["clock=1"]);
    await cluster.advance(HOUR_MS);
    await expect.poll(silent).toEqual(["clock=1", "future=1", "past=1", "right=1"]);
  });

  it("does not pass in a paused consumer", async () => {
    const { cluster, send, start, watch, silent } = await newRig();
    await send("beats", "paused", 1);
    await send("raw", "running", 1);
    const instance = watch();
    await start("other", ["raw"], { states: { topic: "other-states" }, ...WATCH }).caughtUp();
    await instance.caughtUp();
    instance.consumer.pause();
    await cluster.advance(HOUR_MS);
    await expect.poll(silent).toEqual(["running=1"]);
    await send("raw", "running", 2, { timestamp: Math.floor(cluster.now()) - HOUR_MS });
    await send("raw", "running", 3);
    await expect.poll(silent).toEqual(["running=1", "running=2"]);
    instance.consumer.resume();
    await expect.poll(silent).toEqual(["paused=1", "running=1", "running=2"]);
  });

  it.for([{ ttl: 5 }, { expiresInMs: undefined }, { expiresInMs: 0 }, 5, { expiresInMs: 2e12 }])(
    "is refused as %j",
    async (options) => {
      const { send, watch } = await newRig();
      await send("beats", "a", 1);
      const handler = (_record, { states }) => states.set("last", 1, options);
      await expect(watch({ handler }).running).rejects.toThrow("expiresInMs");
    },
  );
});

describe("onExpiry", () => {
  it("needs states", async () => {
    const { watch } = await newRig();
    expect(() => watch({ states: undefined })).toThrow("onExpiry needs the option states");
  });

  it("is retried, and only the changes of its last attempt count", async () => {
    const { cluster, send, watch, silent, stored } = await newRig();
    const timestamp = Math.floor(cluster.now()) - MINUTE_MS;
    await send("beats", "a", 1, { timestamp });
    const onExpiry = async (expired, { states, attempt }) => {
      expect(states.get("last")).toBeUndefined();
      expect(expired.timestamp).toBe(timestamp + 30 * MINUTE_MS);
      states.set(`attempt-${attempt}`, 1);
      if (attempt === 1) throw new Error("the first attempt fails");
      return WATCH.onExpiry(expired);
    };
    await watch({ onExpiry }).caughtUp();
    await cluster.advance(HOUR_MS);
    await expect.poll(silent).toEqual(["a=1"]);
    expect(await stored()).toEqual(["a.attempt-2"]);
  });

  it.for(["the clock", "a record"])(
    "ends the transform if it fails after %s, and makes no dead letter",
    async (cause) => {
      const { cluster, log, send, watch, silent } = await newRig();
      await send("beats", "a", 1);
      await watch().finish();
      await cluster.advance(HOUR_MS);
      if (cause === "a record") await send("beats", "a", 2);
      const onExpiry = () => Promise.reject(new Error("the report fails"));
      const failing = watch({ onExpiry, deadLetter: true, retry: false });
      await expect(failing.running).rejects.toThrow("the report fails");
      await failing.consumer.close();
      expect(JSON.stringify(await log.admin().listTopics())).not.toContain("beats.dlq");
      watch();
      await expect.poll(silent).toEqual(["a=1"]);
    },
  );

  it("is ended by timeoutMs", async () => {
    const { cluster, send, watch } = await newRig();
    await send("beats", "a", 1);
    const onExpiry = () => new Promise(() => {});
    const instance = watch({ onExpiry, timeoutMs: 50, retry: false });
    await instance.caughtUp();
    await cluster.advance(HOUR_MS);
    await expect(instance.running).rejects.toMatchObject({ code: "REQUEST_TIMED_OUT" });
  });

  it("may finish while its consumer closes", async () => {
    const { cluster, send, watch, silent } = await newRig();
    await send("beats", "a", 1);
    const [began, gate] = [Promise.withResolvers(), Promise.withResolvers()];
    const onExpiry = async (expired) => {
      began.resolve(undefined);
      await gate.promise;
      return WATCH.onExpiry(expired);
    };
    await watch().finish();
    await cluster.advance(HOUR_MS);
    const { consumer } = watch({ onExpiry });
    await began.promise;
    const closing = consumer.close();
    expect(await silent()).toEqual([]);
    gate.resolve(undefined);
    await closing;
    expect(await silent()).toEqual(["a=1"]);
  });

  it("counts once if a record takes its key while it runs", async () => {
    const { cluster, send, watch, silent } = await newRig();
    await send("beats", "a", 1);
    const [began, gate] = [Promise.withResolvers(), Promise.withResolvers()];
    const calls: unknown[] = [];
    const onExpiry = async (expired) => {
      began.resolve(undefined);
      if (calls.push(expired.key) === 1) await gate.promise;
      return WATCH.onExpiry(expired);
    };
    const instance = watch({ onExpiry });
    await instance.caughtUp();
    await cluster.advance(HOUR_MS);
    await began.promise;
    await send("beats", "a", 2);
    await instance.caughtUp();
    gate.resolve(undefined);
    await cluster.advance(HOUR_MS);
    await expect.poll(silent).toEqual(["a=1", "a=2"]);
  });
});

describe("behind another transform, a deadline", () => {
  /** The relay has stopped, and has a record for "alive" in its backlog. */
  async function behindStoppedRelay(options = {}) {
    const rig = await newRig();
    for (const key of ["alive", "dead"]) await rig.send("raw", key, 1);
    await rig.relay().finish();
    await rig.watch(options).finish();
    await rig.cluster.advance(20 * MINUTE_MS);
    await rig.send("raw", "alive", 2);
    await rig.cluster.advance(20 * MINUTE_MS);
    return rig;
  }

  it("waits for that one's backlog even after a restart, and says so", async () => {
    const { watch, relay, silent, warnings } = await behindStoppedRelay();
    const { consumer } = watch();
    await expect.poll(() => consumer.status.waitingFor?.group).toBe("relay");
    await expect.poll(() => warnings.join()).toContain("group relay has not handled");
    expect(await silent()).toEqual([]);
    relay();
    await expect.poll(silent).toEqual(["dead=1"]);
    await expect.poll(() => consumer.status.waitingFor).toBeUndefined();
  });

  it("does not wait for a deleted group", async () => {
    const { log, watch, silent } = await behindStoppedRelay();
    const { consumer } = watch();
    await expect.poll(() => consumer.status.waitingFor?.group).toBe("relay");
    await log.admin().deleteGroup("relay");
    await expect.poll(silent).toEqual(["alive=1", "dead=1"]);
  });

  it("of idleMs waits too, and judges by the times of the first inputs", async () => {
    const seen: string[] = [];
    const handler = ({ key, value }, { states }) => {
      seen.push(`${key}:${states.get("last")}`);
      states.set("last", value);
    };
    const options = { states: { topic: "devices", idleMs: 30 * MINUTE_MS }, handler };
    const { watch, relay, stored } = await behindStoppedRelay(options);
    const { consumer } = watch(options);
    await expect.poll(() => consumer.status.waitingFor?.group).toBe("relay");
    relay();
    await expect.poll(() => stored()).toEqual(["alive.last"]);
    expect(seen.at(-1)).toBe("alive:1");
  });

  it("waits for that one's earlier deadlines", async () => {
    const { cluster, send, start, watch, silent } = await newRig();
    const first = () =>
      start("first", ["raw"], {
        states: { topic: "first-states" },
        handler: ({ key }, { states }) => {
          states.set("echo", 2, { expiresInMs: 10 * MINUTE_MS });
          return { topic: "beats", key, value: 1 };
        },
        onExpiry: ({ key, state }) => ({ topic: "beats", key, value: state }),
      });
    await send("raw", "a", 1);
    await first().finish();
    await watch().finish();
    await cluster.advance(HOUR_MS);
    const instance = watch();
    await expect.poll(() => instance.consumer.status.waitingFor?.group).toBe("first");
    first();
    await expect.poll(() => instance.consumer.status.waitingFor).toBeUndefined();
    await instance.caughtUp();
    await cluster.advance(HOUR_MS);
    await expect.poll(silent).toEqual(["a=2"]);
  });

  it("does not wait for itself, even through that one", async () => {
    const { cluster, send, watch, relay, read } = await newRig();
    await send("raw", "a", 1);
    relay();
    const onExpiry = ({ key, state }) => ({ topic: "raw", key, value: state + 1 });
    const instance = watch({ onExpiry });
    for (const count of [1, 2, 3]) {
      await expect.poll(() => read("beats")).toHaveLength(count);
      await instance.caughtUp();
      await cluster.advance(31 * MINUTE_MS);
    }
    await expect.poll(() => read("beats")).toEqual(["a=1", "a=2", "a=3", "a=4"]);
  });

  it("names the permission that it lacks, which idleMs does without", async () => {
    const { cluster, log, send, start, watch, relay, silent, stored } = await newRig();
    const counter = () => {
      const handler = (_record, { states }) => states.set("n", 1);
      const states = { topic: "counts", idleMs: MINUTE_MS };
      return start("count", ["beats"], { states, handler });
    };
    await send("raw", "a", 1);
    for (const run of [relay, watch, counter]) await run().finish();
    await log.access().init({ name: "root", password: "a long secret" });
    await using root = cluster.connect({ auth: { user: "root", password: "a long secret" } });
    const grant = (right, resource, ...patterns) =>
      root.access().grant(
        "anonymous",
        patterns.map((pattern) => ({ right, resource, pattern })),
      );
    for (const right of ["read", "write"]) {
      await grant(right, "topic", "beats", "silent", "devices", "counts");
    }
    await grant("read", "group", "watch", "count");
    await root.access().setMode("enforce");
    await cluster.advance(HOUR_MS);
    counter();
    await expect.poll(() => stored("counts")).toEqual([]);
    const { consumer } = watch();
    const lack = () => consumer.status.waitingFor?.error?.message;
    await expect.poll(lack).toContain("lacks describe on group relay");
    await grant("describe", "group", "relay");
    await expect.poll(lack).toContain("lacks describe on a topic");
    expect(await silent()).toEqual([]);
    await grant("describe", "topic", "raw");
    await expect.poll(silent).toEqual(["a=1"]);
  });
});

describe("idleMs", () => {
  const keep = ({ topic, value }, { states }) => states.set(topic, value);

  it("removes keys although one input is quiet", async () => {
    const { cluster, send, start, stored } = await newRig();
    await send("raw", "a", 1);
    await send("beats", "b", 1);
    const states = { topic: "devices", idleMs: HOUR_MS };
    await start("both", ["raw", "beats"], { states, handler: keep }).caughtUp();
    await cluster.advance(2 * HOUR_MS);
    await expect.poll(() => stored()).toEqual([]);
  });

  it("counts from the first run that has it, however often that restarts", async () => {
    const { cluster, log, send, watch, stored } = await newRig();
    for (const key of ["a", "b"]) await send("beats", key, 1);
    await watch({ handler: keep }).finish();
    await cluster.advance(5 * HOUR_MS);
    const seen: unknown[] = [];
    const handler = (_record, { states }) => void seen.push(states.get("beats"));
    const options = { states: { topic: "devices", idleMs: HOUR_MS }, handler };
    const first = watch(options);
    const metadata = async () => (await log.admin().describeGroup("watch")).offsets[0].metadata;
    await expect.poll(metadata).toContain("idleSinceMs");
    await first.finish();
    await cluster.advance(40 * MINUTE_MS);
    await send("beats", "a", 2);
    await watch(options).caughtUp();
    await cluster.advance(40 * MINUTE_MS);
    await expect.poll(() => stored()).toEqual(["a.beats"]);
    expect(seen).toEqual([1]);
  });
});

describe("with several inputs", () => {
  it("a plain tombstone removes only what its handler removes", async () => {
    const { send, start, stored } = await newRig();
    const handler = ({ topic, value }, { states }) =>
      value === null ? states.delete(topic) : states.set(topic, value);
    const run = () => start("both", ["raw", "beats"], { states: { topic: "devices" }, handler });
    for (const topic of ["raw", "beats"]) await send(topic, "a", 1);
    await run().finish();
    await send("raw", "a", null);
    await run().finish();
    expect(await stored()).toEqual(["a.beats"]);
  });

  it("an erasure removes all states of its key", async () => {
    const { log, send, start, stored } = await newRig();
    await log
      .admin()
      .createTopic({ name: "users", config: { "index.keys": "true", "erasure.ms": "86400000" } });
    const users = log.stream({ topic: "users" });
    const handler = ({ topic }, { states }) => states.set(topic, 1);
    const run = () => start("both", ["users", "beats"], { states: { topic: "devices" }, handler });
    await users.append("a", [1]);
    await send("beats", "a", 1);
    await run().finish();
    await users.delete("a", { erase: true });
    await run().finish();
    expect(await stored()).toEqual([]);
  });
});

describe("a good record", () => {
  it("does not become a dead letter because the program stores a Date", async () => {
    const { send, watch } = await newRig();
    await send("beats", "a", 1);
    const handler = (_record, { states }) => states.set("last", { at: new Date() });
    await expect(watch({ handler, deadLetter: true }).running).rejects.toThrow('Date in "at"');
  });

  it("does not become a dead letter because its key's state cannot be read", async () => {
    const { send, watch } = await newRig();
    await send("beats", "a", 1);
    await watch().finish();
    await send("beats", "a", 2);
    const deserialize = () => {
      throw new Error("a newer shape");
    };
    const states = { topic: "devices", value: { serialize: () => Buffer.from("1"), deserialize } };
    const handler = (_record, context) => void context.states.get("last");
    await expect(watch({ states, handler, deadLetter: true }).running).rejects.toThrow(
      'the state "last" of key "a" cannot be read: a newer shape',
    );
  });
});
