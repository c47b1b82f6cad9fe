export type { ArchiveLimits, ArchiveSettings } from "./core/archive-settings.ts";
export { type ArchiveState, floorOf } from "./core/archive-state.ts";
export { type ArchivePlace, type StoredObject, topicFolder } from "./core/object-name.ts";
export { sealJson, unsealJson } from "./core/sealed-json.ts";
export { ARCHIVE_PART, archiveChunks, ArchivePart } from "./io/archive-part.ts";
export { Bucket } from "./io/bucket.ts";
export { Chore } from "./io/chore.ts";
export { removeObjects } from "./io/remove-objects.ts";
export { restoredState, StoredPartition } from "./io/stored-partition.ts";
