import type { ConsumePush } from "@stratalog/protocol";
import { crcOfBlocks, JoinedBatches, openBlocks } from "@stratalog/record-batch";
import { asBuffer } from "../runtime/as-buffer.ts";
import { MESSAGE_BYTES } from "./fetch-stream.ts";

/** Verifies and decompresses the blocks of a push. Undefined if they are damaged. */
export function batchesInBlocks({
  blocks,
  plainBytes,
  blocksCrc,
}: Pick<ConsumePush, "blocks" | "plainBytes" | "blocksCrc">): JoinedBatches[] | undefined {
  // A few bytes can stand for a whole block, so the size of the message bounds nothing.
  if (plainBytes > MESSAGE_BYTES) return undefined;
  if (blocksCrc !== crcOfBlocks(blocks)) return undefined;
  const opened = openBlocks(blocks, plainBytes);
  return opened && [new JoinedBatches(asBuffer(opened), true)];
}
