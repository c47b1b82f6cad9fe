/** How many file descriptors each of their two large users may have. */
interface FileShares {
  readonly segmentFiles: number;
  /** On all client ports together. */
  readonly connections: number;
}

const SEGMENT_FILES_MAX = 4_096;
/** For the write-ahead log, LevelDB, key indexes, peers, the HTTP port and refused connections. */
const RESERVED_MAX = 1_536;

/** Divides the process's open-file limit, so that clients cannot take what the storage needs. */
export function fileShares(limit = Number.POSITIVE_INFINITY): FileShares {
  const segmentFiles = Math.min(SEGMENT_FILES_MAX, Math.floor(limit / 2));
  const reserved = Math.min(RESERVED_MAX, Math.floor(limit / 4));
  return { segmentFiles, connections: limit - segmentFiles - reserved };
}
