import { type Random, refusalError } from "@stratalog/base";
import {
  type ControllerCommand,
  type ControllerResponseOf,
  handleControllerCommand,
  type MetadataImage,
  replayMetadata,
} from "@stratalog/metadata";
import type { ClusterMetadata } from "../ports/cluster.ts";

/** What a command would answer, and the metadata that it would leave. */
export interface DryRunResult<C extends ControllerCommand> {
  readonly response: ControllerResponseOf<C>;
  readonly image: MetadataImage;
}

/**
 * Runs a command of the controller on this broker's copy of the metadata, and stores nothing.
 * Throws the error with which the controller would refuse it.
 */
export function dryRun<C extends ControllerCommand>(
  {
    metadata,
    random,
    nowMs,
  }: { readonly metadata: ClusterMetadata; readonly random: Random; readonly nowMs?: number },
  command: C,
): DryRunResult<C> {
  const verdict = handleControllerCommand(metadata.image, command, {
    random,
    ...(nowMs !== undefined && { nowMs }),
  });
  if (!verdict.ok) throw refusalError(verdict);
  // The type of the response follows from that of the command.
  const response = verdict.response as ControllerResponseOf<C>;
  return { response, image: verdict.records.reduce(replayMetadata, metadata.image) };
}
