// Loaded into a broker before its own code (node --import): after SIGUSR2, syncs of files report success without
// doing anything. What such a broker acknowledges is lost at a cut; a check that does not see it sees nothing.
import fs from "node:fs";
import process from "node:process";
import { interceptSyncs } from "../../test/kit/faults/intercept-syncs.mjs";

let isLying = false;

process.on("SIGUSR2", () => {
  isLying = true;
});
// A write past the page cache would reach the device even without a sync.
const { open } = fs;
fs.open = (path, flags, ...rest) =>
  open(path, typeof flags === "number" ? flags & ~fs.constants.O_DIRECT : flags, ...rest);
interceptSyncs((fd, done, fdatasync) => {
  if (isLying) setImmediate(() => done(null));
  else fdatasync(fd, done);
});
