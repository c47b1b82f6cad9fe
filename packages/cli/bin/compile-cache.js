// Keeps the code that V8 has compiled for the next command. Node runs what it finds in the cache,
// and any user could have created its default directory, so this uses a private one.
const { lstatSync, mkdirSync, statSync } = require("node:fs");
const { enableCompileCache } = require("node:module");
const { tmpdir } = require("node:os");
const path = require("node:path");
const process = require("node:process");

const WRITABLE_BY_OTHERS = 0o022;
const STICKY = 0o1000;

/** Returns undefined if another user could write to the directory, or replace it. */
function privateDirectory(uid) {
  const parent = statSync(tmpdir());
  const isOpen = (parent.mode & WRITABLE_BY_OTHERS) !== 0 && (parent.mode & STICKY) === 0;
  if (isOpen || ![0, uid].includes(parent.uid)) return undefined;
  const directory = path.join(tmpdir(), `strata-compile-cache-${uid}`);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const found = lstatSync(directory);
  const isOurs = found.isDirectory() && found.uid === uid;
  return isOurs && (found.mode & WRITABLE_BY_OTHERS) === 0 ? directory : undefined;
}

// Windows has no user ids to check.
if (process.geteuid && !process.env.NODE_DISABLE_COMPILE_CACHE) {
  try {
    const directory = privateDirectory(process.geteuid());
    if (directory !== undefined) enableCompileCache(directory);
  } catch {
    // The temporary directory is missing or read-only, and commands work without the cache.
  }
}
