// A preload that kills a broker where it writes a feature level into the mark of its directory.
// TEST_KILL_AT is "before" or "after", a space, and that level.
const fs = require("node:fs");

const [side, level] = process.env.TEST_KILL_AT.split(" ");
const { rename } = fs.promises;

fs.promises.rename = (from, to) => {
  const isMark = to.endsWith("meta.json");
  if (!isMark || JSON.parse(fs.readFileSync(from, "utf8")).formatVersion !== Number(level)) {
    return rename(from, to);
  }
  if (side === "after") fs.renameSync(from, to);
  return process.kill(process.pid, "SIGKILL");
};
