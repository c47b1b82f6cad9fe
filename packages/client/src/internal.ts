// `@stratalog/client/internal`: what the command line, the console and the simulations need beyond
// the SDK's API. The SDK's archive does not have this entry.
export { optionDeclarations } from "./api/option-declarations.ts";
export { redriveGroupOf } from "./groups/core/dead-letter.ts";
export { groupPlaces } from "./groups/core/group-places.ts";
export { type ResetRule, resetTarget } from "./groups/core/offset-reset.ts";
export type { Connection, OutgoingStream, StreamListener } from "./ports/transport.ts";
export type { LetterRecord } from "./redrive/core/copy-batches.ts";
export {
  isSentBack,
  offsetsLeft,
  type RedriveProgress,
  readProgress,
} from "./redrive/core/redrive-progress.ts";
export { Redrive } from "./redrive/redrive.ts";
export { type GroupReading, listEveryGroup, RedriveCheck } from "./redrive/redrive-check.ts";
export type { LetterSpan, RedriveCluster } from "./redrive/redrive-cluster.ts";
