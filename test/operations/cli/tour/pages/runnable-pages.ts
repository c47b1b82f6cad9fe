import { describe, it } from "vitest";
import { codeOf, commandsOf, pages } from "../../../../kit/repository/told-commands.ts";
import type { ManualReader } from "../../../../kit/strata/manual-reader.ts";

/** The pages that start with `prefix`. Their programs and commands need no preparation. */
export function describeRunnablePages(reader: ManualReader, prefix: string): void {
  const paths = pages()
    .map(({ path }) => path)
    .filter((path) => path.startsWith(prefix))
    .filter((path) => codeOf(path, "js").length + commandsOf(path).length > 0);
  describe.each(paths)("%s", (page) => {
    it("shows programs and commands that work", async () => {
      for (const program of codeOf(page, "js")) await reader.runProgram(program);
      for (const command of commandsOf(page)) await reader.runCommand(command, reader.folder);
    });
  });
}
