import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";

const { O_DSYNC } = fs.constants;

/**
 * From now on every sync of a file in this process is `sync(fd, done)`, which may call the real one, its third argument.
 * That goes for those that the kernel does within a write (O_DSYNC) too: such a file is opened without the flag, and
 * each write is followed by a sync. Before the code that is to be seen through.
 */
export function interceptSyncs(sync) {
  const { fdatasync, open, writev } = fs;
  const syncedFiles = new Set();
  fs.fdatasync = (fd, done) => sync(fd, done, fdatasync);
  fs.writev = (fd, parts, position, done) => {
    writev(fd, parts, position, (error, count) => {
      if (error !== null || !syncedFiles.has(fd)) done(error, count);
      else fs.fdatasync(fd, (failure) => done(failure, count));
    });
  };
  fs.open = (path, flags, ...rest) => {
    const done = rest.pop();
    const syncs = typeof flags === "number" && (flags & O_DSYNC) !== 0;
    open(path, syncs ? flags & ~O_DSYNC : flags, ...rest, (error, fd) => {
      if (syncs) syncedFiles.add(fd);
      else syncedFiles.delete(fd);
      done(error, fd);
    });
  };
  syncBuiltinESMExports();
}
