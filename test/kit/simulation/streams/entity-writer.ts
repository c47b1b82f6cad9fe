import { CodedError, SUBCODE } from "@stratalog/base";
import type { Aggregate, EventStream, ReadResult } from "@stratalog/client";
import { expectedCode } from "../runner/client-process.ts";
import { type Actor, ENTITIES, entryOf, type Fact, headOf, KEYS } from "./stream-history.ts";
import type { Head, ReadEvent } from "./stream-history.ts";

/** What the topic allows. */
export interface WriterPlan {
  readonly hasIds: boolean;
  readonly deletes: boolean;
  readonly deliveryTimeoutMs: number;
}

/** One writer of entities, with a stream of its own. An entity's state is its newest fact's name. */
export class EntityWriter {
  readonly #actor: Actor;
  readonly #plan: WriterPlan;
  readonly #stream: EventStream<Fact>;
  readonly #kept = new Map<string, Aggregate<string | null>>();

  constructor(actor: Actor, plan: WriterPlan) {
    const producer = { deliveryTimeoutMs: plan.deliveryTimeoutMs };
    this.#actor = actor;
    this.#plan = plan;
    this.#stream = actor.log.stream({ topic: ENTITIES, producer });
  }

  async run(): Promise<void> {
    const { dice, pause, newName } = this.#actor;
    while (await pause()) {
      // The first keys are drawn more often, so that writers meet.
      const key = dice.pick(KEYS.slice(0, 1 + dice.below(KEYS.length)));
      await this.#act(key, newName()).catch(async (error: unknown) => {
        if (!lacksIndex(error)) return void expectedCode(error);
        await this.#append(key, newName()).catch(expectedCode);
      });
    }
  }

  #act(key: string, name: string): Promise<unknown> {
    const kind = this.#actor.dice.below(10);
    if (kind < 5) return this.#update(key, name);
    if (kind < 7) return this.#read(key);
    return kind < 9 ? this.#compareAndSet(key, name) : this.#append(key, name);
  }

  /** With an id the command is given again after a failure, and sometimes after a success. */
  async #update(key: string, name: string): Promise<void> {
    const { dice, nowMs, record } = this.#actor;
    const id = this.#plan.hasIds && dice.oneIn(2) ? name : undefined;
    const count = 1 + dice.below(3);
    const once = async (): Promise<void> => {
      const fromMs = nowMs();
      const result = await this.#stream.update<string | null>(key, {
        initial: null,
        from: dice.oneIn(8) ? undefined : this.#kept.get(key),
        fold: (_state, fact) => fact.name,
        decide: (state) => factsOf(name, count, state),
        id,
      });
      this.#kept.set(key, result);
      if (result.duplicate) record({ type: "known", name });
      else this.#appended({ key, fromMs }, result.events, headOf(result.revision));
    };
    if (id === undefined) return await this.#refusable(name, once());
    const hasFailed = await once().then(
      () => false,
      (error: unknown) => lacksIndex(error) || expectedCode(error),
    );
    if (hasFailed !== false || dice.oneIn(3)) await once();
  }

  async #read(key: string): Promise<void> {
    const { dice } = this.#actor;
    const near = Number(this.#kept.get(key)?.revision);
    const query = {
      direction: dice.pick(["forwards", "backwards"]),
      max: dice.pick([1, 3, 50]),
      ...(near >= 0 && dice.oneIn(2) && { from: dice.below(near + 5) }),
    };
    await this.#noted(key, query, this.#stream.read(key, query));
  }

  async #compareAndSet(key: string, name: string): Promise<void> {
    const { dice, nowMs, record } = this.#actor;
    const last = this.#stream.last(key);
    const asRead = last.then((one) => ({ ...one, records: one.record ? [one.record] : [] }));
    await this.#noted(key, { direction: "backwards", max: 1 }, asRead);
    const { event, revision } = await last;
    const [expected, after, fromMs] = [headOf(revision), event?.name ?? null, nowMs()];
    const write = async (): Promise<void> => {
      if (expected === "none" || !this.#plan.deletes || dice.oneIn(2)) {
        const facts = factsOf(name, 1, after);
        const result = await this.#stream.append(key, facts, { expected });
        return this.#appended({ key, fromMs }, facts, headOf(result.revision));
      }
      const call = { key, fromMs, head: expected };
      record({ type: "deleting", ...call, atMs: fromMs });
      const headers = { fact: JSON.stringify({ name, after }) };
      await this.#stream.delete(key, { expected, headers });
      record({ type: "deleted", ...call, atMs: nowMs() });
    };
    await this.#refusable(name, write()).catch((error: unknown) => {
      if (!CodedError.is(error) || error.code !== "WRONG_EXPECTED_REVISION") throw error;
      const head = headOf(error.details["actualRevision"] as Head);
      record({ type: "conflict", key, fromMs, atMs: nowMs(), expected, head });
    });
  }

  async #append(key: string, name: string): Promise<void> {
    const [facts, fromMs] = [factsOf(name, 2), this.#actor.nowMs()];
    const { revision } = await this.#refusable(name, this.#stream.append(key, facts));
    this.#appended({ key, fromMs }, facts, headOf(revision));
  }

  async #noted(
    key: string,
    query: ReadEvent["query"],
    reading: Promise<Pick<ReadResult<Fact>, "records" | "revision">>,
  ): Promise<void> {
    const { nowMs, record } = this.#actor;
    const fromMs = nowMs();
    const { records, revision } = await reading;
    const found = { head: headOf(revision), entries: records.map(entryOf) };
    record({ type: "read", key, fromMs, atMs: nowMs(), query, ...found });
  }

  #appended(call: { key: string; fromMs: number }, facts: readonly Fact[], head: Head): void {
    const firstOffset = Number(head) - facts.length + 1;
    const entries = facts.map((fact, at) => ({ ...fact, offset: firstOffset + at }));
    this.#actor.record({ type: "appended", ...call, atMs: this.#actor.nowMs(), entries });
  }

  #refusable<T>(name: string, writing: Promise<T>): Promise<T> {
    return writing.catch((error: unknown) => {
      const isCertain = CodedError.is(error) && !error.outcomeUnknown;
      if (isCertain) this.#actor.record({ type: "refused", name });
      throw error;
    });
  }
}

/** The first has the name of the call, and each further one follows the one before. */
function factsOf(name: string, count: number, after?: string | null): readonly Fact[] {
  const names = Array.from({ length: count }, (_, at) => name + "+".repeat(at));
  return names.map((one, at) => ({ name: one, after: names[at - 1] ?? after }));
}

function lacksIndex(error: unknown): boolean {
  return CodedError.is(error) && error.details["subcode"] === SUBCODE.settingMissing;
}
