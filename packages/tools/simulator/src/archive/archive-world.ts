import type { SimKernel } from "../kernel/sim-kernel.ts";
import type { ArchiveShape } from "./archive-shape.ts";
import type { ArchivedTopic } from "./archived-topic.ts";
import type { Coverage } from "./coverage.ts";
import type { RecordHistory } from "./record-history.ts";
import type { SimStore } from "./sim-store.ts";

/** What the rules and the brokers of a run share. */
export interface ArchiveWorld {
  readonly kernel: SimKernel;
  readonly shape: ArchiveShape;
  readonly coverage: Coverage;
  readonly topic: ArchivedTopic;
  readonly history: RecordHistory;
  readonly store: SimStore;
}
