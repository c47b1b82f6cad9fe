import { StoreFailure } from "@stratalog/object-store";
import type { ObjectFault, PartContext, VerifiedStep, VerifyRequest } from "@stratalog/partition";
import type { ArchiveState } from "../core/archive-state.ts";
import type { ArchivePlace } from "../core/object-name.ts";
import type { Bucket } from "./bucket.ts";
import { StoredPartition } from "./stored-partition.ts";
import { verifyStep } from "./verify-step.ts";

/** Checks a partition's objects for an operator, and remembers the last fault for the status. */
export class ArchiveVerifier {
  readonly #replica: PartContext["state"];
  readonly #place: ArchivePlace;
  readonly #state: () => ArchiveState;
  #known: { readonly fault: ObjectFault; readonly state: ArchiveState } | undefined;

  constructor(replica: PartContext["state"], place: ArchivePlace, state: () => ArchiveState) {
    this.#replica = replica;
    this.#place = place;
    this.#state = state;
  }

  /** It lasts until a check finds the object in order, or its records are deleted. */
  get trouble(): string | undefined {
    if (this.#known === undefined) return undefined;
    const { fault, state } = this.#known;
    return this.#isOutdated(fault, state) ? undefined : fault.message;
  }

  async step(bucket: Bucket, request: VerifyRequest): Promise<VerifiedStep> {
    try {
      return await bucket.checks.run(() => this.#step(bucket, request));
    } catch (error) {
      if (!(error instanceof StoreFailure)) throw error;
      return uncheckedStep(this.#state(), request, error.message);
    }
  }

  async #step(bucket: Bucket, request: VerifyRequest): Promise<VerifiedStep> {
    const state = this.#state();
    const stored = new StoredPartition(bucket.store, this.#place, request.signal);
    const step = await verifyStep(stored, state, request, bucket.options.clock);
    if (request.isDeep) bucket.counts.downloadedBytes += step.sizeBytes;
    if (step.faults.length > 0) {
      // The way past a missing object deletes records. So it must not be one that the wrong bucket
      // lacks, or that a later leader has deleted with reason.
      await bucket.verify();
      await this.#replica.replication.confirmLeadership();
      if (this.#hasNewBase(state)) return uncheckedStep(this.#state(), request, undefined);
    }
    const faults = step.faults.filter((fault) => !this.#isOutdated(fault, state));
    this.#remember({ ...step, faults }, request, state);
    return { ...step, faults };
  }

  #remember(step: VerifiedStep, { fromOffset, isDeep }: VerifyRequest, state: ArchiveState): void {
    const fault = step.faults.at(-1);
    const known = this.#known?.fault;
    if (fault !== undefined) this.#known = { fault, state };
    else if (known !== undefined && (isDeep || known.isMissing || known.isMark)) {
      const lastOffset = Math.max(known.fromOffset, known.endOffset - 1);
      if (fromOffset <= lastOffset && lastOffset < step.nextOffset) this.#known = undefined;
    }
  }

  /** Whether the object was deleted or replaced since the archive had that state. */
  #isOutdated({ isMark, endOffset }: ObjectFault, then: ArchiveState): boolean {
    const { startOffset } = this.#state();
    return (isMark ? startOffset > endOffset : startOffset >= endOffset) || this.#hasNewBase(then);
  }

  #hasNewBase({ base }: ArchiveState): boolean {
    const now = this.#state().base;
    return now?.term !== base?.term || now?.attempt !== base?.attempt;
  }
}

/** A step that got nowhere. */
export function uncheckedStep(
  { startOffset, endOffset }: ArchiveState,
  { fromOffset: nextOffset }: VerifyRequest,
  trouble: string | undefined,
): VerifiedStep {
  return { startOffset, endOffset, nextOffset, objectCount: 0, sizeBytes: 0, faults: [], trouble };
}
