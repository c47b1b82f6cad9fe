import { CodedError } from "@stratalog/base";
import { must } from "@stratalog/simulator";
import type { Loss, Scene } from "./scene.ts";
import type { Sent, TopicModel } from "./topic-model.ts";

/** The serials that a reader has applied to a key since its last tombstone, oldest first. */
export type StateOf = (key: string, topic: string) => readonly number[] | undefined;

/**
 * Where a reader stands in a topic. Either it has applied all records up to a serial, and needs
 * the later ones, or it begins with the oldest record that is left, and so needs none.
 */
type Standing = number | "begins with what is left";

/** What one reader must have applied, and which lost records may stop it. */
export class Obligation {
  readonly #scene: Scene;
  readonly #inNewTopics: Standing;
  readonly #standings = new Map<string, Standing>();
  /** The records that were gone when the reader began. */
  readonly #excused = new Set<Sent>();

  constructor(scene: Scene, inNewTopics: Standing = 0) {
    this.#scene = scene;
    this.#inNewTopics = inNewTopics;
  }

  /** Lets the reader do without the records of a topic that are gone when it next catches up. */
  excuse(topic: string): void {
    this.#standings.set(topic, "begins with what is left");
  }

  /** How the reader's states differ from the right ones. */
  problems(topics: readonly string[], stateOf: StateOf): readonly string[] {
    return topics.flatMap((name) => {
      const topic = this.#scene.topic(name);
      return [...Map.groupBy(topic.sent, ({ key }) => key)].flatMap(([key, history]) => {
        const state = stateOf(key, name) ?? [];
        if (this.#isRight(topic, history, state)) return [];
        const sent = history.map(({ serial, isTombstone }) => (isTombstone ? "null" : serial));
        return `has [${state.join()}] for ${key} of ${name}, which got [${sent.join()}]`;
      });
    });
  }

  /** Notes that the reader has the right states, and has stored how far it has come. */
  fulfil(topics: readonly string[]): void {
    for (const name of topics) {
      const { sent } = this.#scene.topic(name);
      for (const record of sent) if (this.#isExcused(record)) this.#excused.add(record);
      this.#standings.set(name, sent.at(-1)?.serial ?? 0);
    }
  }

  /** The topic that a refusal names, and what the reader has lost there. Throws if nothing. */
  async explain(error: unknown): Promise<{ readonly topic: string; readonly loss: Loss }> {
    if (!CodedError.is(error) || error.code !== "OFFSET_OUT_OF_RANGE") throw error;
    const [, topic, named] = /([\w-]+)\/(\d+)/.exec(error.message) ?? [];
    must(topic !== undefined, `the error names no partition: ${error.message}`);
    const standing = this.#standingIn(topic);
    const losses = await this.#scene.losses(this.#scene.topic(topic));
    const [, loss] =
      [...losses].find(
        ([{ serial, partition }]) =>
          typeof standing === "number" && serial > standing && partition === Number(named),
      ) ?? [];
    must(loss !== undefined, `no record that it needs is gone: ${error.message}`);
    this.#scene.count(`start refused for a lost record: ${loss}`);
    return { topic, loss };
  }

  #isRight(topic: TopicModel, history: readonly Sent[], state: readonly number[]): boolean {
    const newest = history.at(-1);
    if (topic.isCompacted && newest !== undefined) {
      const wanted = newest.isTombstone ? undefined : newest.serial;
      return state.at(-1) === wanted || this.#isExcused(newest);
    }
    const wanted = history.filter((each) => state.includes(each.serial) || !this.#isExcused(each));
    return state.join() === wanted.map(({ serial }) => serial).join();
  }

  #isExcused(record: Sent): boolean {
    if (this.#excused.has(record)) return true;
    return typeof this.#standingIn(record.topic) !== "number" && this.#scene.isDeleted(record);
  }

  #standingIn(topic: string): Standing {
    return this.#standings.get(topic) ?? this.#inNewTopics;
  }
}
