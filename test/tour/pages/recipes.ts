import { describe, it } from "vitest";
import { codeOf, commandsOf, pages } from "../../kit/repository/told-commands.ts";
import type { ManualReader } from "../../kit/strata/manual-reader.ts";

const PAGES = pages()
  .map(({ path }) => path)
  .filter((path) => path.startsWith("docs/recipes/"));

/** The recipes. */
export function describeRecipes(reader: ManualReader): void {
  describe.each(PAGES)("%s", (page) => {
    it("shows programs and commands that work", async () => {
      for (const program of codeOf(page, "js")) await reader.runProgram(program);
      for (const command of commandsOf(page)) await reader.runCommand(command, reader.folder);
    });
  });
}
