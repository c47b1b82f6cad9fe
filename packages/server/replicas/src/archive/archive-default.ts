import { shape } from "@stratalog/base";
import { lacksDefaultBackup, type MetadataImage } from "@stratalog/metadata";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import { askAllBrokers } from "../erasure/ask-all-brokers.ts";
import type { LocalBroker } from "../local-broker.ts";

const ASK_TIMEOUT_MS = 2_000;
/** Limits the size of one command of the controller. */
const TOPICS_PER_CHANGE_MAX = 200;
const NAMES_MAX = 5;

/** Asks a broker whether it has a store, and has not turned the default off. */
const BACKS_UP = declareCall({
  method: "archive.default",
  callers: "members",
  request: jsonBody(shape.object({})),
  answer: jsonBody(shape.object({ backsUp: shape.flag })),
});

/** A broker's `remote.storage.default`. The whole object is undefined on a broker without a store. */
type StoreSetting = { readonly isDefault: boolean | undefined } | undefined;
type Topics = MetadataImage["topics"];

/**
 * Turns a broker's `remote.storage.default` into changes of the metadata. Older topics get their
 * backup when the default comes into force. If it was on before the upgrade, it covered only
 * new topics, and the upgrade must not upload the others unasked.
 */
export class ArchiveDefault {
  readonly #local: LocalBroker;
  readonly #store: StoreSetting;
  #lacking: { readonly of: Topics; readonly topics: ReturnType<typeof lackingIn> } | undefined;

  constructor(local: LocalBroker, store: StoreSetting) {
    this.#local = local;
    this.#store = store;
    const backsUp = store !== undefined && store.isDefault !== false;
    BACKS_UP.serve(local.calls, () => Promise.resolve({ backsUp }));
  }

  /** Whether the cluster's store is older than the default, and this broker does not say what holds. */
  get isUndecided(): boolean {
    return this.#store !== undefined && this.#store.isDefault === undefined && !this.#isOn;
  }

  /** What the metadata should say of the store, if it says something else. */
  get change() {
    const { archive } = this.#local.view.image;
    const isConfigured = this.#store !== undefined;
    // The last change of the older topics sets the flag, so that a new leader finishes the work.
    const isHeldBack = this.#store?.isDefault === true && this.#dueTopics.length > 0;
    const isDefault = this.#isOn && !isHeldBack;
    const isCurrent =
      isConfigured === (archive?.isConfigured ?? false) &&
      isDefault === (archive?.isDefault ?? false);
    if (isCurrent) return undefined;
    const isUnset = isConfigured && this.#store?.isDefault === undefined;
    return isUnset ? { isConfigured } : { isConfigured, isDefault };
  }

  get hasDueTopics(): boolean {
    return this.#dueTopics.length > 0;
  }

  /** Names the topics that have no backup although the default is on. */
  get warnings(): readonly string[] {
    const topics = this.#isOn ? this.#lackingTopics : [];
    if (topics.length === 0 || this.hasDueTopics) return [];
    const names = topics.slice(0, NAMES_MAX).map(({ name }) => name);
    const more = topics.length > NAMES_MAX ? ` and ${topics.length - NAMES_MAX} more` : "";
    return [
      `there is no backup of ${names.join(", ")}${more}: remove remote.storage.default=true from ` +
        "the brokers to back up older topics too, or set remote.storage.enable=false on each",
    ];
  }

  /**
   * The change that backs up the next topics. It waits while the store reaches the brokers
   * one restart at a time, because a broker without it would fail the health check between them.
   */
  async nextBackups() {
    const { calls, brokerId: self } = this.#local;
    const answers = await askAllBrokers(this.#local, async (broker) =>
      broker === self
        ? { backsUp: true }
        : await BACKS_UP.ask(calls, broker, {}, { timeoutMs: ASK_TIMEOUT_MS }),
    );
    if ([...answers.values()].some((one) => typeof one !== "string" && !one.backsUp)) {
      return undefined;
    }
    const due = this.#dueTopics;
    const backsUp = due.slice(0, TOPICS_PER_CHANGE_MAX).map(({ topicId }) => topicId);
    return { backsUp, ...(backsUp.length === due.length && { isDefault: true }) };
  }

  get #isOn(): boolean {
    if (this.#store === undefined) return false;
    const { archive } = this.#local.view.image;
    return this.#store.isDefault ?? (archive?.isConfigured !== true || archive.isDefault);
  }

  get #dueTopics() {
    const wasOn = this.#store?.isDefault === true && this.#local.view.image.archive?.isDefault;
    return this.#isOn && wasOn !== true ? this.#lackingTopics : [];
  }

  get #lackingTopics() {
    const { topics: of } = this.#local.view.image;
    if (this.#lacking?.of !== of) this.#lacking = { of, topics: lackingIn(of) };
    return this.#lacking.topics;
  }
}

function lackingIn(topics: Topics) {
  return [...topics.values()].filter(lacksDefaultBackup);
}
