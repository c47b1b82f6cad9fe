import type { Decision, Random } from "@stratalog/base";
import type { MetadataRecord } from "../records.ts";

/** Inputs of a handler besides the image. */
export interface ControllerContext {
  readonly random: Random;
  /** The wall clock. Only a dry run may leave it out. */
  readonly nowMs?: number;
  /** Where the next block of producer ids begins, at or above the counter. Default: at it. */
  readonly firstProducerId?: (counter: number) => number;
}

/** The result of a command: metadata records, or a refusal. */
export type CommandResult<Response> = Decision<MetadataRecord, Response>;
