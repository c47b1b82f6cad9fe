// Loaded before the program: says at its end how many threads its process had.
const { readdirSync } = require("node:fs");

process.on("exit", () => process.stderr.write(`${readdirSync("/proc/self/task").length} threads\n`));
