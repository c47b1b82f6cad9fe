import { TRANSACTIONAL_PRODUCER_ID_MIN } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { handleTransactionCommand } from "./handle-command.ts";
import { TRANSACTION_LIMITS } from "./limits.ts";
import { coordinatorOfProducer, EPOCH_MAX, nextProducerId } from "./producer-id.ts";
import { toStored } from "./records.ts";
import { recoveryRecords } from "./recovery.ts";
import { replayTransactions } from "./replay.ts";
import type { InstanceRequest, TransactionCommand } from "./transaction-command.ts";
import type { TransactionOutcome } from "./transaction-status.ts";
import { transactionsFormat } from "./transactions-format.ts";
import {
  ENDINGS_MAX,
  emptyTransactions,
  transactionStatusOf,
  transactionsOf,
} from "./transactions-state.ts";

const UNNAMED = "unnamed-00000000-0000-4000-8000-000000000001@ada";
const PLACE = { partition: 3, partitionCount: 8 };

/** A coordinator whose records are applied at once. */
class Core {
  state = emptyTransactions();
  nowMs = 1_700_000_000_000;

  decide(command: TransactionCommand) {
    const context = { nowMs: this.nowMs, limits: TRANSACTION_LIMITS, ...PLACE };
    const decision = handleTransactionCommand(this.state, command, context);
    if (decision.ok) this.state = decision.records.reduce(replayTransactions, this.state);
    return decision;
  }

  /** The code of a refusal, "wait", "stored" or "nothing". */
  run(command: TransactionCommand): string {
    const decision = this.decide(command);
    if (!decision.ok) return decision.code;
    if (decision.response.mustWait) return "wait";
    return decision.response.isStored ? "stored" : "nothing";
  }

  /** A new instance. It waits for a transaction to finish, as the driver does. */
  init(transactionalId = "billing", previous?: InstanceRequest): InstanceRequest {
    const decision = this.decide({ type: "init", transactionalId, timeoutMs: 10_000, previous });
    if (!decision.ok) throw new Error(decision.code);
    if (decision.response.writer) return { transactionalId, ...decision.response.writer };
    this.finish(transactionalId);
    return this.init(transactionalId, previous);
  }

  add(writer: InstanceRequest, ...participants: number[]): string {
    return this.run({ type: "add", ...writer, participants });
  }

  end(writer: InstanceRequest, outcome: TransactionOutcome = "committed"): string {
    return this.run({ type: "end", ...writer, outcome });
  }

  finish(transactionalId = "billing"): string {
    return this.run({ ...this.producer(transactionalId), type: "finish" });
  }

  /** A whole transaction. */
  commit(writer: InstanceRequest): void {
    const steps = [this.add(writer, 1), this.end(writer), this.finish(writer.transactionalId)];
    expect(steps).toEqual(["stored", "stored", "stored"]);
  }

  producer(transactionalId = "billing") {
    return this.state.producers.get(transactionalId)!;
  }
}

const unnumbered = (writer: InstanceRequest) => ({ ...writer, number: undefined });
const next = (writer: InstanceRequest) => ({ ...writer, number: writer.number! + 1 });

describe("a producer id", () => {
  it("names its coordinator, and is not used again after the state is lost", () => {
    const [core, emptied] = [new Core(), new Core()];
    const ids = ["a", "b", "c"].map((id) => core.init(id).producerId);
    emptied.nowMs += 1;
    ids.push(emptied.init("d").producerId);
    expect(new Set(ids).size).toBe(4);
    expect(ids.map((id) => coordinatorOfProducer(id, 8))).toEqual([3, 3, 3, 3]);
    expect(Math.min(...ids)).toBeGreaterThanOrEqual(TRANSACTIONAL_PRODUCER_ID_MIN);
  });

  it.each([0, 2 ** 50])("grows and stays exact with a clock at %i", (nowMs) => {
    const context = { nowMs, partition: 254, partitionCount: 255, limits: TRANSACTION_LIMITS };
    const first = nextProducerId(0, context);
    expect(nextProducerId(first, context)).toBe(first + 255);
    expect([Number.isSafeInteger(first + 2 ** 50), first % 255]).toEqual([true, 254]);
  });
});

describe("init", () => {
  it("takes a timeout up to the limit", () => {
    const init = (timeoutMs: number) =>
      new Core().run({ type: "init", transactionalId: "a", timeoutMs });
    expect([1, 3_600_000].map(init)).toEqual(["stored", "stored"]);
    expect(new Set([0, -1, 1.5, 3_600_001].map(init))).toEqual(
      new Set(["INVALID_TRANSACTION_TIMEOUT"]),
    );
  });

  it("fences the running instance with the abort, before it can open the next transaction", () => {
    const core = new Core();
    const old = unnumbered(core.init());
    core.add(old, 1);
    expect(core.run({ type: "init", transactionalId: "billing", timeoutMs: 1 })).toBe("wait");
    core.finish();
    const answers = [core.add(old, 2), core.end(old), core.end(old, "aborted")];
    expect(new Set(answers)).toEqual(new Set(["PRODUCER_FENCED"]));
    expect(() => core.init("billing", old)).toThrow("PRODUCER_FENCED");
  });

  it("keeps the epoch of a commit until its participants have ended", () => {
    const core = new Core();
    const writer = core.init();
    core.add(writer, 1);
    core.end(writer);
    expect(core.run({ type: "init", transactionalId: "billing", timeoutMs: 1 })).toBe("wait");
    expect(transactionStatusOf(core.state, writer.producerId, 1)).toMatchObject({
      phase: "committing",
      epoch: writer.epoch,
      isListed: true,
    });
  });

  it("gives a repeat the same epoch, and a late one aborts nothing", () => {
    const core = new Core();
    const first = core.init();
    const second = core.init("billing", first);
    expect([second.epoch, core.init("billing", first)]).toEqual([1, second]);
    core.add(second, 1);
    expect(() => core.init("billing", first)).toThrow("INVALID_TRANSACTION_STATE");
    expect(core.end(second)).toBe("stored");
  });

  it.each(["idle", "timed out"])("changes the producer id after the last epoch: %s", (how) => {
    const core = new Core();
    const last = { ...core.init(), epoch: EPOCH_MAX };
    const producer = toStored({ ...core.producer(), epoch: EPOCH_MAX });
    core.state = replayTransactions(core.state, { type: "initialized", producer });
    if (how === "timed out") {
      core.add(last, 1);
      core.run({ ...core.producer(), type: "time-out" });
      core.finish();
      expect(core.add({ ...unnumbered(last), epoch: EPOCH_MAX + 1 }, 1)).toBe("PRODUCER_FENCED");
    }
    const renewed = core.init("billing", last);
    expect([renewed.epoch, renewed.producerId]).toEqual([0, last.producerId + 8]);
    expect(core.init("billing", last)).toEqual(renewed);
    expect(transactionStatusOf(core.state, last.producerId, 1)).toBeUndefined();
    core.commit(renewed);
  });
});

describe("a transaction", () => {
  it("has up to 10,000 partitions", () => {
    const core = new Core();
    const writer = core.init();
    const all = Array.from({ length: 10_000 }, (_, at) => at + 1);
    expect(core.add(writer, ...all, 1)).toBe("stored");
    expect([core.add(writer, 7), core.add(writer, 7, 0)]).toEqual(["nothing", "TRANSACTION_LIMIT"]);
    expect(core.end(writer)).toBe("stored");
  });

  it("shares 500,000 partitions with all others", () => {
    const core = new Core();
    const [first, second] = [core.init(), core.init("other")];
    core.state = { ...core.state, participantCount: 500_000 - 2 };
    expect([core.add(first, 1, 2), core.add(second, 1)]).toEqual(["stored", "TRANSACTION_LIMIT"]);
    core.end(first);
    core.finish();
    expect(core.add(second, 1, 2)).toBe("stored");
  });

  it("begins only when the last one has finished, and late requests do not touch it", () => {
    const core = new Core();
    const first = core.init();
    core.add(first, 1);
    core.end(first, "aborted");
    const name = core.producer();
    expect([core.add(next(first), 2), core.add(unnumbered(first), 2)]).toEqual(["wait", "wait"]);
    core.finish();
    core.add(next(first), 2);
    expect([core.add(first, 3), core.end(first), core.end(first, "aborted")]).toEqual([
      "INVALID_TRANSACTION_STATE",
      "INVALID_TRANSACTION_STATE",
      "nothing",
    ]);
    expect(core.run({ ...name, type: "time-out" })).toBe("nothing");
    expect(core.end(next(first))).toBe("stored");
    expect([core.run({ ...name, type: "finish" }), core.end(first)]).toEqual([
      "nothing",
      "OUTCOME_UNKNOWN",
    ]);
    expect([...core.producer().participants]).toEqual([2]);
  });

  it("may be empty only if its end has a number", () => {
    const core = new Core();
    const writer = core.init();
    expect(core.end(unnumbered(writer))).toBe("INVALID_TRANSACTION_STATE");
    expect([core.end(writer, "aborted"), core.finish()]).toEqual(["stored", "stored"]);
    expect(core.add(writer, 1)).toBe("INVALID_TRANSACTION_STATE");
  });

  it("that timed out cannot go on or commit, and its producer resumes", () => {
    const core = new Core();
    const writer = unnumbered(core.init());
    core.add(writer, 1);
    core.run({ ...core.producer(), type: "time-out" });
    core.finish();
    expect(core.decide({ type: "end", ...writer, outcome: "committed" })).toMatchObject({
      code: "TRANSACTION_ABORTED",
      message: expect.stringContaining("timeout of 10000 ms"),
      details: { reason: "timeout" },
    });
    expect([core.add(writer, 2), core.end(writer, "aborted")]).toEqual([
      "TRANSACTION_ABORTED",
      "nothing",
    ]);
    core.commit(core.init("billing", writer));
  });

  it("is known as committed after fencing, and never called aborted when that is forgotten", () => {
    const core = new Core();
    const first = core.init();
    core.commit(first);
    for (let count = 1; count < ENDINGS_MAX; count++) core.commit(core.init());
    expect([core.end(first), core.end(unnumbered(first))]).toEqual(["nothing", "nothing"]);
    expect(core.end(next(first))).toBe("PRODUCER_FENCED");
    core.commit(core.init());
    expect(core.end(first)).toBe("OUTCOME_UNKNOWN");
  });

  it("of Kafka's clients is fenced once its outcome is forgotten, or they would retry for ever", () => {
    const core = new Core();
    const first = unnumbered(core.init());
    core.commit(first);
    for (let count = 0; count < ENDINGS_MAX; count++) core.commit(core.init());
    expect(core.end(first)).toBe("PRODUCER_FENCED");
  });

  it("of another producer id is not found", () => {
    const core = new Core();
    const stranger = { ...core.init(), producerId: core.init("other").producerId };
    expect([
      core.add(stranger, 1),
      core.end(stranger),
      core.end({ ...stranger, transactionalId: "x" }),
    ]).toEqual(Array.from({ length: 3 }, () => "TRANSACTION_NOT_FOUND"));
  });
});

describe("ids", () => {
  it("go when idle for an hour if unnamed, else for seven days, and never while in use", () => {
    const core = new Core();
    core.init(UNNAMED);
    core.init("idle");
    const open = core.init("open");
    core.add(open, 1);
    const leftAfter = (passedMs: number) => {
      core.nowMs += passedMs;
      core.run({ type: "expire" });
      return [...core.state.ids.values()].toSorted();
    };
    expect(leftAfter(3_599_999)).toEqual(["idle", "open", UNNAMED]);
    expect(leftAfter(1)).toEqual(["idle", "open"]);
    expect(leftAfter(7 * 86_400_000)).toEqual(["open"]);
    core.end(open);
    core.finish("open");
    expect(leftAfter(1)).toEqual(["open"]);
  });

  it("go at a close only if they are unnamed and have finished", () => {
    const core = new Core();
    const [named, unnamed] = [core.init(), core.init(UNNAMED)];
    const forget = (writer: InstanceRequest) => core.run({ type: "forget", ...writer });
    core.add(unnamed, 1);
    expect([forget(named), forget(unnamed)]).toEqual(["nothing", "nothing"]);
    core.end(unnamed);
    expect(forget(unnamed)).toBe("wait");
    core.finish(UNNAMED);
    expect([forget({ ...unnamed, epoch: 5 }), forget(unnamed)]).toEqual(["nothing", "stored"]);
  });

  it("are at most 20,000, of which the longest idle makes room after ten minutes", () => {
    const core = new Core();
    core.add(core.init("open"), 1);
    core.nowMs += 1;
    core.init("oldest");
    core.nowMs += 1;
    core.init("model");
    const model = core.producer("model");
    const others = Array.from({ length: 20_000 - 4 }, (_, at) => {
      return { ...model, transactionalId: `id-${at}`, producerId: at };
    });
    core.state = transactionsOf([...core.state.producers.values(), ...others], model.producerId);
    core.init("last");
    core.nowMs += 599_998;
    expect(() => core.init("beyond")).toThrow("TRANSACTION_LIMIT");
    core.nowMs += 1;
    core.init("beyond");
    expect(["open", "oldest"].map((id) => core.state.producers.has(id))).toEqual([true, false]);
    expect(core.state.ids.size).toBe(20_000);
  });

  it("outlast a recovery only while they commit", () => {
    const core = new Core();
    const [, open, committing, aborting] = ["idle", "open", "committing", "aborting"].map((id) =>
      core.init(id),
    );
    for (const writer of [open, committing, aborting]) core.add(writer!, 1);
    core.end(committing!);
    core.end(aborting!, "aborted");
    const state = recoveryRecords(core.state).reduce(replayTransactions, core.state);
    expect([...state.producers.keys(), ...state.ids.values()]).toEqual([
      "committing",
      "committing",
    ]);
    expect(state.lastProducerId).toBe(aborting!.producerId);
    expect(recoveryRecords(state)).toEqual([]);
  });

  it.each([
    { next: "a new instance", resumes: false },
    { next: "the running instance", resumes: true },
  ])("finish their commit after a recovery, and give $next a new producer id", ({ resumes }) => {
    const core = new Core();
    const writer = core.init();
    core.add(writer, 1);
    core.end(writer);
    const decided = transactionStatusOf(core.state, writer.producerId, 1);
    core.state = recoveryRecords(core.state).reduce(replayTransactions, core.state);
    expect(transactionStatusOf(core.state, writer.producerId, 1)).toEqual(decided);
    expect(core.end(writer)).toBe("nothing");
    expect(core.finish()).toBe("stored");
    expect(core.add(next(writer), 1)).toBe("TRANSACTION_ABORTED");
    const successor = core.init("billing", resumes ? writer : undefined);
    expect(successor.producerId).toBeGreaterThan(writer.producerId);
    core.commit(successor);
  });
});

describe("the stored forms", () => {
  it.each([
    '{"version":2,"lastProducerId":0,"producers":[]}',
    '{"version":1,"lastProducerId":0,"producers":[],"more":1}',
  ])("refuse %s as of a later release", (text) => {
    const decoded = transactionsFormat.decodeSnapshot(new TextEncoder().encode(text));
    expect(decoded).toMatchObject({ ok: false, isLater: true });
  });
});

describe("an end that raises the epoch", () => {
  /** The instance that the caller goes on with, else what `run` says. */
  function endEpoch(
    core: Core,
    writer: InstanceRequest,
    outcome: TransactionOutcome = "committed",
  ) {
    const decision = core.decide({ type: "end", ...writer, outcome, raisesEpoch: true });
    if (!decision.ok) return decision.code;
    const { mustWait, writer: instance } = decision.response;
    return mustWait ? "wait" : instance && unnumbered({ ...writer, ...instance });
  }

  function opened(epoch = 0) {
    const core = new Core();
    const writer = { ...unnumbered(core.init()), epoch };
    const producer = toStored({ ...core.producer(), epoch });
    core.state = replayTransactions(core.state, { type: "initialized", producer });
    core.add(writer, 1);
    return { core, writer, successor: { ...writer, epoch: epoch + 1 } };
  }

  it("commits under the old epoch, and lets no late request into the next transaction", () => {
    const { core, writer, successor } = opened();
    expect([endEpoch(core, writer), endEpoch(core, writer)]).toEqual([successor, successor]);
    const status = transactionStatusOf(core.state, writer.producerId, 1);
    expect(status).toMatchObject({ phase: "committing", epoch: 0 });
    expect(core.add(successor, 1)).toBe("wait");
    core.finish();
    expect([core.add(writer, 1), core.add(successor, 1)]).toEqual([
      "TRANSACTION_ABORTED",
      "stored",
    ]);
    expect(endEpoch(core, writer)).toEqual(successor);
    expect(endEpoch(core, writer, "aborted")).toBe("INVALID_TRANSACTION_STATE");
    expect([core.end(writer), core.producer().phase]).toEqual(["nothing", "open"]);
  });

  it("aborts an empty transaction, and commits none", () => {
    const { core, writer, successor } = opened();
    endEpoch(core, writer);
    expect(endEpoch(core, successor, "aborted")).toBe("wait");
    core.finish();
    expect(endEpoch(core, successor)).toBe("INVALID_TRANSACTION_STATE");
    expect(endEpoch(core, successor, "aborted")).toEqual({ ...writer, epoch: 2 });
  });

  it("tells a fenced instance its outcome, but not the epoch of the new one", () => {
    const { core, writer, successor } = opened();
    endEpoch(core, writer);
    core.init();
    expect(endEpoch(core, writer)).toBeUndefined();
    expect(endEpoch(core, successor, "aborted")).toBe("PRODUCER_FENCED");
  });

  it("gives the epoch to an abort after a timeout, and to an init after a lost answer", () => {
    const { core, writer, successor } = opened();
    core.run({ ...core.producer(), type: "time-out" });
    expect(endEpoch(core, writer)).toBe("TRANSACTION_ABORTED");
    expect(endEpoch(core, writer, "aborted")).toEqual(successor);
    core.finish();
    core.add(successor, 1);
    endEpoch(core, successor);
    expect(core.init("billing", successor).epoch).toBe(2);
  });

  it("hands out a new producer id after the last epoch, once the participants have ended", () => {
    const { core, writer } = opened(EPOCH_MAX);
    expect([endEpoch(core, writer), endEpoch(core, writer)]).toEqual(["wait", "wait"]);
    const status = transactionStatusOf(core.state, writer.producerId, 1);
    expect(status).toMatchObject({ phase: "committing", epoch: EPOCH_MAX });
    core.finish();
    const answers = [endEpoch(core, writer), endEpoch(core, writer)];
    const successor = { ...writer, producerId: core.producer().producerId, epoch: 0 };
    expect(answers).toEqual([successor, successor]);
    expect(successor.producerId).toBeGreaterThan(writer.producerId);
  });
});
