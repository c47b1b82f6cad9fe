// The other languages of the examples, the test clients and the benchmarks' drivers.
import { spawnSync } from "node:child_process";

/** By name: the oldest version that will do, and the command that prints the installed one. */
const LANGUAGES = {
  Python: { version: "3.15", command: "python3 --version" },
  Go: { version: "1.27", command: "go version" },
  Rust: { version: "1.100", command: "cargo --version" },
  Java: { version: "25", command: "javac -version" },
  Maven: { version: "3.10", command: "mvn --version" },
};

/** @typedef {keyof typeof LANGUAGES} Language */

/** @param {string} command */
function outputOf(command) {
  const [program, ...args] = command.split(" ");
  const { status, stdout } = spawnSync(program, args, { encoding: "utf8", timeout: 60_000 });
  return status === 0 ? stdout : "";
}

/**
 * Advice such as "install Go 1.27" if some of these languages are missing or too old.
 * @param {readonly Language[]} names
 * @param {(command: string) => string} run
 * @returns {string | undefined}
 */
export function whyLanguagesLack(names, run = outputOf) {
  const lacking = names.flatMap((name) => {
    const { version, command } = LANGUAGES[name];
    const installed = /\d+(\.\d+)*/.exec(run(command))?.[0] ?? "0";
    // As text or as a decimal number, 1.99 would come after 1.100.
    const isOlder = installed.localeCompare(version, "en", { numeric: true }) < 0;
    return isOlder ? [`${name} ${version}`] : [];
  });
  return lacking.length === 0 ? undefined : `install ${lacking.join(", ")}`;
}
