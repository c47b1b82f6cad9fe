// Loaded into a broker before its own code (node --import): after SIGUSR2 the next sync of a file fails with EIO, and
// those after it succeed, as on a kernel that reports a lost write once.
import process from "node:process";
import { interceptSyncs } from "../../kit/faults/intercept-syncs.mjs";

let fails = false;

process.on("SIGUSR2", () => {
  fails = true;
});
interceptSyncs((fd, done, fdatasync) => {
  if (!fails) {
    fdatasync(fd, done);
    return;
  }
  fails = false;
  const error = Object.assign(new Error("EIO: i/o error, fdatasync"), { code: "EIO" });
  setImmediate(() => done(error));
});
