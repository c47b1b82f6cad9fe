import { main } from "../../../packages/cli/src/main.ts";

/** Runs a command line of `strata` in this process, one at a time, with more environment. */
export async function runStrata(line: string, variables: Readonly<Record<string, string>>) {
  const printed = { stdout: "", stderr: "" };
  const restorers = (["stdout", "stderr"] as const).map((name) => {
    const stream = process[name];
    const write = stream.write.bind(stream);
    stream.write = (text: unknown, done?: unknown): boolean => {
      printed[name] += String(text);
      if (typeof done === "function") done();
      return true;
    };
    return (): void => {
      stream.write = write;
      // `main` leaves one listener on each stream.
      stream.off("error", stream.listeners("error").at(-1) as () => void);
    };
  });
  const { env } = process;
  process.env = { ...env, ...variables };
  try {
    const code = await main(line.split(" "));
    return { code, ...printed };
  } finally {
    process.env = env;
    for (const restore of restorers) restore();
  }
}
