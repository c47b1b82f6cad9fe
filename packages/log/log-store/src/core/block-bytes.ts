/** FUSE_SUPER_MAGIC, which virtiofs has too (statfs(2)). */
const FUSE = 0x65735546;
/** From this size on, FUSE's `f_bsize` is taken for a transfer size, not a block size. */
const TRANSFER_BYTES_MIN = 1024 * 1024;
const USUAL_BLOCK_BYTES = 4096;

/**
 * The unit in which a file system counts its blocks: `f_frsize` (POSIX, sys/statvfs.h). Some
 * runtimes report only `f_bsize`. Both are equal, except that FUSE may report the best transfer
 * size as `f_bsize`, as Docker Desktop does with directories of its host. Free space would then
 * look hundreds of times too large.
 */
export function blockBytesOf(stats: {
  readonly type: number;
  readonly bsize: number;
  readonly frsize?: number;
}): number {
  const { type, bsize, frsize } = stats;
  if (frsize !== undefined && frsize > 0) return frsize;
  return type === FUSE && bsize >= TRANSFER_BYTES_MIN ? USUAL_BLOCK_BYTES : bsize;
}
