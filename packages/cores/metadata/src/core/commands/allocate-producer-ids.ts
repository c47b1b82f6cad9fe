import { accept, shape } from "@stratalog/base";
import { brokerIdShape } from "../fields.ts";
import type { MetadataImage } from "../image.ts";
import type { CommandResult, ControllerContext } from "./command-result.ts";

/** Requests a block of producer ids, which the broker assigns to its producers. */
export const allocateProducerIdsShape = shape.object({ brokerId: brokerIdShape });

/** Ids [firstProducerId, firstProducerId + count), never used before. */
export interface ProducerIdBlock {
  readonly firstProducerId: number;
  readonly count: number;
}

/** Ids per block. A broker that stops wastes the rest of its block. */
export const PRODUCER_ID_BLOCK = 1_000;

/** Gives a broker the next block of producer ids. */
export function handleAllocateProducerIds(
  image: MetadataImage,
  context: ControllerContext,
): CommandResult<ProducerIdBlock> {
  const firstProducerId = context.firstProducerId?.(image.nextProducerId) ?? image.nextProducerId;
  const nextProducerId = firstProducerId + PRODUCER_ID_BLOCK;
  return accept([{ type: "producer-ids-allocated", nextProducerId }], {
    firstProducerId,
    count: PRODUCER_ID_BLOCK,
  });
}
