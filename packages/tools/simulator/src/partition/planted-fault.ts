import { frameCodec } from "@stratalog/log-store";
import type { Frame, GroupLogStorage } from "@stratalog/raft-host";
import { patchProducer } from "@stratalog/record-batch";
import type { SimNode } from "../kernel/sim-node.ts";

/** Bugs that a replica can be given, to prove that the rules detect them. */
export type PlantedFault = "acknowledges-before-sync" | "forgets-producers";

/** A storage that reports a write as durable when it has only begun. */
export function hastyStorage(storage: GroupLogStorage, node: SimNode): GroupLogStorage {
  return {
    write: (writes, onDurable) => {
      storage.write(writes, () => {});
      node.schedule(0, onDurable);
    },
    view: (group) => storage.view(group),
  };
}

/** Frames without producer identities, for a replica that ignores who sent the records. */
export function withoutProducers(frames: readonly Frame[]): readonly Frame[] {
  return frames.map((frame) => {
    if (frame.kind !== "data") return frame;
    // A copy: `slice` of a Buffer would be a view of the log's own bytes.
    const payload = new Uint8Array(frame.payload);
    patchProducer(payload, { producerId: -1, producerEpoch: -1, baseSequence: -1 });
    const { kind, term, index, baseOffset, span } = frame;
    return frameCodec.create({ kind, term, index, baseOffset, span, payload });
  });
}
