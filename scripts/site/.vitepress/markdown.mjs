// The pages are written for GitHub, so the site turns off the syntax that only VitePress has.
import { slug } from "github-slugger";

/** The references that are long tables. A search leads to a row of these, and not to their top. */
export const TABLES = /(?:^|\/)(?:ERRORS|METRICS|reference\/settings)\.md$/;
/** The blocks that begin with `:::`. */
const CONTAINERS = ["tip", "info", "warning", "danger", "details", "v-pre", "raw", "code-group"];
/** About as many characters fit across a phone. The padding of a cell takes the room of three. */
const PHONE_CHARACTERS = 36;
/** The cells of these columns are clear without the column's name. */
const PROSE_COLUMN = /^(?:description|meaning|)$/i;

export const markdown = {
  html: false,
  attrs: { disable: true },
  anchor: { slugify: (heading) => slug(heading) },
  theme: { light: "github-light-default", dark: "github-dark-default" },
  // On a busy machine, the highlighter would give up on a line and colour it wrongly.
  codeTransformers: [{ preprocess: (_code, options) => void (options.tokenizeTimeLimit = 0) }],
  config(md) {
    md.disable(["emoji", "snippet", "toc", ...CONTAINERS.map((name) => `container_${name}`)]);
    md.use(textStaysText).use(diagrams).use(rowAnchors).use(wideTables);
  },
};

/** Vue would evaluate `{{ }}` outside of `v-pre`. */
function textStaysText(md) {
  const render = md.renderer.render.bind(md.renderer);
  md.renderer.render = (...args) => `<div v-pre>${render(...args)}</div>`;
}

/** The theme draws a diagram from its source, which stays visible without JavaScript. */
function diagrams(md) {
  const { fence } = md.renderer.rules;
  md.renderer.rules.fence = (...args) => {
    const [tokens, at, , env] = args;
    const { info, content } = tokens[at];
    const source = md.utils.escapeHtml(content);
    // Highlighting is most of the work of rendering, and the search index needs only the words.
    if (env.isForSearch) return info === "mermaid" ? "" : `<pre>${source}</pre>\n`;
    if (info !== "mermaid") return fence(...args);
    return `<figure class="diagram" tabindex="0"><pre>${source}</pre><div></div></figure>\n`;
  };
}

/** Marks the tables that a phone cannot show as columns, and labels their cells for site.css. */
function wideTables(md) {
  md.renderer.rules.table_open = (tokens, start) => {
    const rows = [];
    for (let at = start; tokens[at].type !== "table_close"; at++) {
      const { type, children } = tokens[at];
      if (type === "tr_open") rows.push([]);
      if (type !== "inline") continue;
      const text = children.map(({ content }) => content).join("");
      rows.at(-1).push({ tag: tokens[at - 1], text });
    }
    let width = 0;
    for (const [column, { text: name }] of rows[0].entries()) {
      width += 3 + Math.max(...rows.map((row) => row[column].text.length));
      if (column === 0 || PROSE_COLUMN.test(name)) continue;
      for (const row of rows.slice(1)) row[column].tag.attrSet("data-label", name);
    }
    return `<table tabindex="0"${width > PHONE_CHARACTERS ? ' class="wide"' : ""}>\n`;
  };
}

/** Gives an id to each row of TABLES that begins with a name. The index gets it as a heading. */
function rowAnchors(md) {
  md.renderer.rules.tr_open = (tokens, at, _options, env) => {
    const cell = tokens[at + 2];
    const name = /^`([^`]+)`$/.exec(cell.content)?.[1];
    if (name === undefined || !TABLES.test(env.relativePath)) return "<tr>\n";
    // Of several rows with one name, the last is the reference, and the others are summaries.
    const isRepeat = (token, index) =>
      index > at && token.type === "tr_open" && tokens[index + 2].content === cell.content;
    if (tokens.some(isRepeat)) return "<tr>\n";
    const id = `row-${name.replaceAll(/[^\w-]+/g, "-")}`;
    if (!env.isForSearch) return `<tr id="${id}">\n`;
    return `<h6>${md.utils.escapeHtml(name)}<a href="#${id}"></a></h6>\n<tr>\n`;
  };
}
