import { readFileSync } from "node:fs";
import { join } from "node:path";
import { INPUT_FOLDER, MENU_FILE, OUTPUT_FOLDER, SITE_FOLDER } from "../generator-input.mjs";
import { markdown, TABLES } from "./markdown.mjs";
import { search } from "./search.mjs";

/** Only a build calls `transformHead`. */
const iconWhileServing = {
  name: "icon",
  transformIndexHtml: () => [{ tag: "link", attrs: { rel: "icon", href: "/icon.svg" } }],
};

export default {
  title: "Stratalog",
  description: "A partitioned, replicated commit log for TypeScript teams.",
  srcDir: INPUT_FOLDER,
  outDir: OUTPUT_FOLDER,
  cacheDir: join(SITE_FOLDER, "dist", "cache"),
  // Without it, each page would carry the data of the menu.
  metaChunk: true,
  // The manual links to the console of a cluster on the reader's machine.
  ignoreDeadLinks: "localhostLinks",
  markdown,
  transformHead: ({ siteData }) => [["link", { rel: "icon", href: `${siteData.base}icon.svg` }]],
  transformPageData(page) {
    // The tables need the room of the outline.
    if (TABLES.test(page.relativePath)) page.frontmatter.aside = false;
  },
  vite: {
    clearScreen: false,
    plugins: [iconWhileServing],
    // The search index is one large file, which the browser loads only for a search.
    build: { chunkSizeWarningLimit: 4_000 },
  },
  themeConfig: {
    logo: { src: "/icon.svg", alt: "" },
    nav: [
      { text: "Overview", link: "/overview" },
      { text: "Tutorial", link: "/docs/getting-started/tutorial" },
      { text: "Manual", link: "/docs/" },
      { text: "API", link: "/docs/reference/api/" },
      { text: "Changelog", link: "/CHANGELOG" },
    ],
    sidebar: JSON.parse(readFileSync(MENU_FILE, "utf8")),
    outline: [2, 3],
    search,
    notFound: { quote: "Use the search, or look for the page in the manual's index." },
  },
};
