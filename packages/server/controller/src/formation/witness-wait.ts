import {
  type BrokerId,
  brokerId,
  type Clock,
  type DirectoryId,
  type Logger,
  shape,
  type Shaped,
  type Timer,
  type Timers,
} from "@stratalog/base";
import { brokerStateOf, type MetadataImage } from "@stratalog/metadata";
import { declareCall, jsonBody, type PeerHello, type PeerHub } from "@stratalog/raft-host";
import type { Confirmation } from "./confirmation.ts";
import { startNumberOf } from "./incarnation.ts";
import { type PeerRun, peerRunFields, type WitnessRecord } from "./witness-record.ts";

const ASK_MS = 1_000;
/** A peer that has not asked for this long waits no more. */
const WAITING_MS = 2_500;

/** A witness, with the last that the asking broker has heard of it. */
const awaitedShape = shape.object({
  ...peerRunFields,
  syncedBatch: shape.optional(shape.integer(1)),
});
type AwaitedWitness = Shaped<typeof awaitedShape>;

/** Asks a peer whether it can check this broker's start in place of the witnesses. */
const CHECK_START = declareCall({
  method: "formation.check",
  callers: "members-and-guests",
  request: jsonBody(shape.object({ witnesses: shape.list(awaitedShape) })),
  answer: jsonBody(shape.object({ isChecked: shape.flag })),
});

export interface WitnessWaitOptions {
  readonly self: BrokerId;
  readonly stored: WitnessRecord;
  readonly hub: Pick<PeerHub, "calls" | "listen" | "peersUp">;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  image(): MetadataImage;
  /** Only those of this run. A stored one may come from a broker that failed with the asking one. */
  marks(): readonly Confirmation[];
  /** Whether this broker accepts a peer, with all that it knows now. */
  accepts(hello: PeerHello): boolean;
  onChecked(): void;
}

/**
 * Keeps a restarted broker out of Raft until a peer that would notice a rollback has accepted it.
 * Otherwise an older copy could form a majority with a broker that was away and knows no better.
 *
 * Such a peer is checked itself, and is one of the stored witnesses or has heard from one later
 * than this broker did. Without one, more than half of the brokers that ran together must be back,
 * since a few that failed together know no more than each of them.
 * A witness that has lost its data or leaves the cluster is not awaited.
 * Connections do not depend on the check, so brokers that wait for each other cannot deadlock.
 */
export class WitnessWait {
  readonly #options: WitnessWaitOptions;
  /** Empty once the start is checked. */
  #awaited: readonly AwaitedWitness[];
  /** The peers that have accepted this broker and sent their marks. */
  readonly #heard = new Set<number>();
  /** Set when a peer could not stand in: from then on the wait is what keeps this broker out. */
  #isReported = false;
  readonly #waitingPeers = new Map<BrokerId, { readonly text: string; readonly askedMs: number }>();
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: WitnessWaitOptions) {
    this.#options = options;
    const { hub, stored } = options;
    this.#awaited = stored.witnesses.map((witness) => lastHeardOf(witness, stored.marks));
    hub.listen({ onPeerUp: () => this.#askAll() });
    CHECK_START.serve(hub.calls, ({ witnesses }, from) => ({
      isChecked: this.#answer(from, witnesses),
    }));
  }

  get isChecked(): boolean {
    return this.#awaited.length === 0;
  }

  /**
   * The marks of this run that may outlast it. While this broker waits, any peer but a witness may
   * be an older copy. Its stored mark would later displace the one that exposes it.
   */
  get marksToStore(): readonly Confirmation[] {
    const [marks, { witnesses }] = [this.#options.marks(), this.#options.stored];
    if (this.isChecked) return marks;
    return marks.filter((mark) => witnesses.some((each) => each.directoryId === mark.directoryId));
  }

  /** For whom this broker and its peers wait, and what to do about it. */
  get waits(): readonly string[] {
    const { self, clock } = this.#options;
    const earliestMs = clock.monotonicMs() - WAITING_MS;
    const ofPeers = [...this.#waitingPeers.values()].filter(({ askedMs }) => askedMs > earliestMs);
    const own = this.#isReported && !this.isChecked ? [this.#waitText(self, this.#awaited)] : [];
    return [...own, ...ofPeers.map(({ text }) => text)];
  }

  /** Stops waiting for the witnesses that the metadata has given up. */
  follow(image: MetadataImage): void {
    this.#dismiss((witness) => isGivenUp(image, witness));
  }

  /** Stops waiting for a witness that has come back with another directory or an older copy. */
  meet(hello: PeerHello, peer: { readonly isOlderCopy: boolean }): void {
    this.#dismiss(
      ({ brokerId: id, directoryId }) =>
        id === hello.brokerId && (peer.isOlderCopy || directoryId !== hello.directoryId),
    );
  }

  /**
   * Called when a peer has sent its marks, which it does only after it has accepted this broker.
   * The connection alone would not do: the marks may expose a third broker that is connected.
   */
  hearFrom(peer: BrokerId): void {
    this.#heard.add(peer);
    if (!this.isChecked && !this.#isStopped) this.#endWithMajority();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #dismiss(isDismissed: (witness: AwaitedWitness) => boolean): void {
    if (this.isChecked || this.#isStopped) return;
    this.#awaited = this.#awaited.filter((witness) => !isDismissed(witness));
    this.#endWithMajority();
  }

  /** Ends the wait once this broker and the witnesses that it has heard from are a majority. */
  #endWithMajority(): void {
    const heardCount = this.#awaited.filter((witness) => this.#heard.has(witness.brokerId)).length;
    if (2 * heardCount < this.#awaited.length) return;
    this.#awaited = [];
    this.#timer?.cancel();
    if (this.#isReported) this.#options.logger.info({}, "the wait for other brokers has ended");
    this.#options.onChecked();
  }

  #askAll(isRepeated = false): void {
    const { hub, timers } = this.#options;
    this.#timer?.cancel();
    if (this.isChecked || this.#isStopped || hub.peersUp().size === 0) return;
    for (const peer of hub.peersUp().keys()) void this.#ask(peer, isRepeated);
    this.#timer = timers.after(ASK_MS, () => this.#askAll(true));
  }

  async #ask(peer: BrokerId, isRepeated: boolean): Promise<void> {
    const { self, hub, logger } = this.#options;
    const request = { witnesses: this.#awaited };
    // A call that fails is repeated in the next round.
    const answer = await CHECK_START.ask(hub.calls, peer, request, { timeoutMs: ASK_MS }).catch(
      () => undefined,
    );
    if (answer?.isChecked === true) this.#dismiss(() => true);
    // At an ordinary start, another peer may answer before the witness has connected.
    if (answer === undefined || this.isChecked || this.#isReported || !isRepeated) return;
    this.#isReported = true;
    logger.warn({}, this.#waitText(self, this.#awaited));
  }

  #answer(from: BrokerId, witnesses: readonly AwaitedWitness[]): boolean {
    const { self, hub, clock } = this.#options;
    const [image, marks] = [this.#options.image(), this.#options.marks()];
    const hello = hub.peersUp().get(from);
    this.#waitingPeers.delete(from);
    if (hello === undefined || !this.#options.accepts(hello)) return false;
    // A removed broker must get far enough to learn of its removal.
    if (brokerStateOf(image, from).status === "removed") return true;
    const awaited = witnesses.filter((witness) => !isGivenUp(image, witness));
    if (awaited.length === 0) return true;
    const knowsEnough =
      awaited.some((witness) => witness.brokerId === self) ||
      witnesses.some((witness) => marks.some((mark) => isLater(mark, witness)));
    if (knowsEnough) return this.isChecked;
    const text = this.#waitText(from, awaited);
    this.#waitingPeers.set(from, { text, askedMs: clock.monotonicMs() });
    return false;
  }

  #waitText(waiting: BrokerId, witnesses: readonly PeerRun[]): string {
    const ids = witnesses.map((witness) => brokerId(witness.brokerId));
    const absent = ids.filter((id) => !this.#options.hub.peersUp().has(id));
    return waitText(waiting, absent.length > 0 ? absent : ids);
  }
}

/** Includes this broker's own mark: a peer that got it from here must not seem to know more. */
function lastHeardOf(witness: PeerRun, marks: readonly Confirmation[]): AwaitedWitness {
  const mark = marks.find(({ directoryId }) => directoryId === witness.directoryId);
  if (mark === undefined || startOf(mark) < startOf(witness)) return witness;
  return { ...witness, incarnation: mark.incarnation, syncedBatch: mark.syncedBatch };
}

function isLater(mark: Confirmation, witness: AwaitedWitness): boolean {
  if (mark.directoryId !== witness.directoryId) return false;
  if (mark.incarnation !== witness.incarnation) return startOf(mark) > startOf(witness);
  return mark.syncedBatch > (witness.syncedBatch ?? Infinity);
}

function startOf({ incarnation }: PeerRun): number {
  return startNumberOf(incarnation) ?? 0;
}

/** Whether the operator has decommissioned a witness or replaced its disk. */
function isGivenUp(image: MetadataImage, witness: PeerRun): boolean {
  const { status, retiredDirectories } = brokerStateOf(image, brokerId(witness.brokerId));
  return status !== "in" || retiredDirectories.includes(witness.directoryId as DirectoryId);
}

function waitText(waiting: BrokerId, witnesses: readonly BrokerId[]): string {
  const names = `broker ${witnesses.join(" or ")}`;
  return (
    `broker ${waiting} waits for ${names}, with which it ran last: no other broker can tell ` +
    `whether its disk was rolled back and lacks acknowledged records; start ${names}, with an ` +
    "empty data directory if its data is lost for good, or else see `strata cluster recover --new-id`"
  );
}
