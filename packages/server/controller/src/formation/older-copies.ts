import type { BrokerId, Clock, Logger } from "@stratalog/base";
import { brokersOf, emptyImage, type MetadataImage } from "@stratalog/metadata";
import type { PeerHello } from "@stratalog/raft-host";
import type { Confirmation } from "./confirmation.ts";
import { isOlderCopy } from "./incarnation.ts";
import { StoredMarks } from "./stored-marks.ts";

/** A refused voter connects again every second; one without a hello for this long is away. */
const PRESENT_MS = 5_000;

interface LastHello {
  readonly hello: PeerHello;
  readonly receivedMs: number;
}

/** What both sides of a refused connection say about an older copy. */
export function olderCopyRefusal(id: BrokerId): string {
  return (
    `the data directory of broker ${id} is an older copy of itself: the cluster relies on ` +
    "data that it stored later; start the broker with its newest directory, or with an empty " +
    `one after \`strata cluster replace ${id}\``
  );
}

/**
 * Refuses a broker that runs on an older copy of its data directory, such as a backup: it would
 * vote without records that it has acknowledged. Each start of a broker has an id (incarnation)
 * that includes a count of starts. An older copy shows by a count that is behind the one registered
 * in the metadata, or by a stored mark that it falls short of. Any other broker is called current.
 *
 * The exception is a whole cluster that was restored from backups. Those are taken one after the
 * other, so the earlier ones look like older copies. If all voters of the controller are present
 * and the current ones are no majority, the current ones accept the rest. Older copies still refuse
 * each other until they have registered again, so every majority includes a current voter and keeps
 * its records.
 */
export class OlderCopies {
  readonly storedMarks: StoredMarks;
  readonly #self: BrokerId;
  readonly #incarnation: string;
  #voters: readonly BrokerId[];
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #lastHellos = new Map<BrokerId, LastHello>();
  /** The hub checks a connected broker again with the same hello, which must not count as new. */
  readonly #seen = new WeakSet<PeerHello>();
  /** Starts from before the whole cluster was restored. They no longer cause a refusal. */
  #voidStarts: ReadonlySet<string> = new Set();
  #brokers = emptyImage().brokers;

  constructor(options: {
    readonly self: BrokerId;
    readonly incarnation: string;
    /** Voters of the controller until the metadata names them. */
    readonly voters: readonly BrokerId[];
    readonly marks: readonly Confirmation[];
    readonly clock: Clock;
    readonly logger: Logger;
  }) {
    this.storedMarks = new StoredMarks(options.marks, (id) => this.#brokers.get(id)?.incarnation);
    this.#self = options.self;
    this.#incarnation = options.incarnation;
    this.#voters = options.voters;
    this.#clock = options.clock;
    this.#logger = options.logger;
  }

  /** Sets the current metadata. */
  follow({ brokers, controller }: MetadataImage): void {
    if (controller.replicas.length > 0) this.#voters = brokersOf(controller.replicas);
    this.#brokers = brokers;
  }

  /** The latest registered start of each voter; undefined while the metadata is empty. */
  get registeredStarts(): PeerHello["registeredStarts"] {
    if (this.#brokers.size === 0) return undefined;
    return this.#voters.flatMap((voter) => {
      const known = this.#brokers.get(voter);
      return known === undefined ? [] : [{ brokerId: voter, incarnation: known.incarnation }];
    });
  }

  /** Reason why a broker with a registered directory is refused; undefined when it is accepted. */
  check(hello: PeerHello): string | undefined {
    const { brokerId: id, incarnation } = hello;
    this.#remember(hello);
    const registered = this.#brokers.get(id)?.incarnation;
    if (registered === undefined) return undefined;
    if (!isOlderCopy(incarnation, registered) && !this.storedMarks.exposes(hello)) return undefined;
    if (!this.#voidStarts.has(registered) && this.#isClusterRestored()) {
      this.#voidStarts = new Set(Array.from(this.#brokers.values(), (each) => each.incarnation));
      this.storedMarks.discard();
      const message =
        "the data directories of most controller voters are older copies: the cluster was restored, " +
        "and what was stored after the copies is gone";
      this.#logger.warn({ voters: this.#voters }, message);
    }
    if (this.#voidStarts.has(registered)) return undefined;
    return olderCopyRefusal(id);
  }

  #remember(hello: PeerHello): void {
    if (!this.#voters.includes(hello.brokerId) || this.#seen.has(hello)) return;
    this.#seen.add(hello);
    this.#lastHellos.set(hello.brokerId, { hello, receivedMs: this.#clock.monotonicMs() });
  }

  /** Whether all voters are present, this one is current, and the current ones are no majority. */
  #isClusterRestored(): boolean {
    const startOf = (voter: BrokerId): string | undefined =>
      voter === this.#self ? this.#incarnation : this.#lastHellos.get(voter)?.hello.incarnation;
    const others = this.#voters.filter((voter) => voter !== this.#self);
    const reports = others.map((voter) => this.#lastHellos.get(voter)?.hello.registeredStarts);
    const registered = [this.registeredStarts, ...reports]
      .flatMap((starts) => starts ?? [])
      .filter(({ incarnation }) => !this.#voidStarts.has(incarnation));
    const isCurrent = (voter: BrokerId): boolean => {
      const start = startOf(voter);
      const hello = this.#lastHellos.get(voter)?.hello;
      if (hello !== undefined && this.storedMarks.exposes(hello)) return false;
      return registered.every(
        ({ brokerId, incarnation }) =>
          brokerId !== voter || start === undefined || !isOlderCopy(start, incarnation),
      );
    };
    // The latest hello of a current voter counts even if it is away; an older copy must be present
    // now.
    const earliestMs = this.#clock.monotonicMs() - PRESENT_MS;
    const isPresent = (voter: BrokerId): boolean =>
      isCurrent(voter) || (this.#lastHellos.get(voter)?.receivedMs ?? 0) >= earliestMs;
    return (
      reports.every((starts) => starts !== undefined) &&
      isCurrent(this.#self) &&
      others.every(isPresent) &&
      this.#voters.filter(isCurrent).length * 2 <= this.#voters.length
    );
  }
}
