import { join } from "node:path";

export const ROOT = join(import.meta.dirname, "../..");
/** Holds generated pages only. */
export const API_FOLDER = "docs/reference/api";

/** The texts of pages by their paths in the repository. */
export type Pages = Readonly<Record<string, string>>;

/** The generated pages of docs/reference. Each generator loads its code only when it runs. */
export const GENERATORS: Readonly<Record<string, () => Promise<Pages>>> = {
  async settings() {
    const { configurationPage } = await import(
      "../../packages/broker/src/config/config-reference.ts"
    );
    return { "docs/reference/settings.md": configurationPage() };
  },
  async commands() {
    const { commandsPage } = await import("./commands-page.ts");
    return { "docs/reference/commands.md": commandsPage() };
  },
  async options() {
    const { optionsPage } = await import("../../packages/client/scripts/options-reference.ts");
    return { "docs/reference/client-options.md": optionsPage() };
  },
  async api() {
    const { apiPages } = await import("./api-pages.ts");
    const pages = Object.entries(await apiPages(ROOT));
    return Object.fromEntries(pages.map(([name, text]) => [`${API_FOLDER}/${name}`, text]));
  },
};
