// Turns typedoc's Markdown into the pages of the manual: shorter, with an index, and with links
// that lead to the anchors which GitHub gives to headings.
import { API_SUBJECTS, type ApiSubject } from "./api-subjects.ts";

const LINK = /\[([^\][]+)\]\(([a-z-]+\.md)?#[^)]+\)/g;
/** Sections about inheritance. Each class and interface lists its inherited members anyway. */
const ORIGIN =
  /^#+ (?:Inherited from|Overrides|Implementation of|Implements|Extended by)\n|^#+ Extends\n\n[^[]*$/;
/** Sections that repeat the signature above them, unless a doc comment describes their parts. */
const SIGNATURE_PART = /^#+ (?:Parameters|Type Parameters|Returns)\n/;
const SIGNATURE_HEADING = /^#+ (?:Get Signature|Call Signature|Constructor)\n\n/;
const EXAMPLE_HEADING = /^#+ Example\n/;
/** The compiler spells out `ErrorCode`: in a signature, and in a table. */
const ERROR_CODES = /\s*(?:\n +\| "[A-Z_]+"){20,}|((?:\\\| `"[A-Z_]+"` ){20,})/g;
const ANY_PAGE = "any.md";

/** A link to a declaration or member on any page, which `finishPages` resolves by its name. */
export function linkByName(name: string): string {
  return `[\`${name}\`](${ANY_PAGE}#name)`;
}

/** The pages by their file names. `markdownOf` gives typedoc's text for a subject. */
export function finishPages(markdownOf: (subject: ApiSubject) => string): Record<string, string> {
  const bodies = API_SUBJECTS.map((subject) => {
    const body = shorten(markdownOf(subject));
    return {
      subject,
      file: `${subject.name}.md`,
      body,
      anchors: anchorsOf(`# ${subject.title}\n${body}`),
    };
  });
  const pages = bodies.map(({ subject, file, body, anchors }) => {
    const linked = body.replaceAll(LINK, (_link, label: string, target: string = file) => {
      const name = label.replaceAll(/[`()]/g, "");
      const page = bodies.find(
        (other) => (target === ANY_PAGE || other.file === target) && other.anchors.has(name),
      );
      if (page === undefined) return label;
      return `[${label}](${page.file === file ? "" : page.file}#${page.anchors.get(name)})`;
    });
    const contents = [...anchors]
      .filter(([name]) => !name.includes("."))
      .map(([name, anchor]) => `[\`${name}\`](#${anchor})`);
    const head = `# ${subject.title}

${subject.summary} For an introduction, read [the guide](../../${subject.guide}).
This page is part of the generated [API reference](README.md).

On this page: ${contents.join(", ")}.`;
    return [file, `${head}\n\n${linked}\n`] as const;
  });
  return { "README.md": indexPage(), ...Object.fromEntries(pages) };
}

function indexPage(): string {
  const rows = API_SUBJECTS.map(
    ({ name, title, summary }) => `| [${title}](${name}.md) | ${summary} |`,
  );
  return `# API reference

These pages list everything that \`@stratalog/client\` and \`@stratalog/testing\` export. Start with
[\`connect\`](client.md#connect). It returns a [\`Stratalog\`](client.md#stratalog) client, which creates producers,
consumers, queues and everything else.

| page | contents |
| --- | --- |
${rows.join("\n")}

Import the names on the testing page from \`@stratalog/testing\`, the LevelDB snapshot store from
\`@stratalog/client/level\`, \`openTelemetry\` and its types from \`@stratalog/client/opentelemetry\`,
\`postgresOffsets\` and its types from \`@stratalog/client/postgres\`, the HTTP client from
\`@stratalog/client/fetch\`, and everything else from \`@stratalog/client\`.

[Client options](../client-options.md) lists the values that each option accepts, and
[the list of error codes](../../../packages/client/ERRORS.md) says what each code means.

\`npm run docs\` generates these pages from the SDK's declarations. To change one, edit the doc comment in the source.
`;
}

/** Drops the title and the sections that add nothing, and keeps the links to types that they had. */
function shorten(markdown: string): string {
  const sections = markdown
    .replaceAll(/<a id="[^"]*"><\/a> ?/g, "")
    .replaceAll(/(?<=Uint8Array)<ArrayBufferLike>|\\<`ArrayBufferLike`\\>/g, "")
    .replaceAll(ERROR_CODES, (_codes, cell?: string) =>
      cell === undefined ? " ErrorCode" : `${linkByName("ErrorCode")} `,
    )
    .split(/^(?=#+ )/m)
    .slice(1)
    .map((section) => section.trimEnd());
  const kept: { text: string; types: Set<string> }[] = [];
  for (const [at, section] of sections.entries()) {
    if (SIGNATURE_PART.test(section) && !hasDescription(section)) {
      for (const [link] of section.matchAll(LINK)) kept.at(-1)?.types.add(link);
    } else if (!ORIGIN.test(section)) {
      // Without a label, an overload's signature would look like a part of the example above it.
      const label = EXAMPLE_HEADING.test(sections[at - 1] ?? "") ? "Another signature:\n\n" : "";
      const text = section.replace(SIGNATURE_HEADING, label).replace(EXAMPLE_HEADING, "Example:\n");
      kept.push({ text, types: new Set() });
    }
  }
  return kept
    .map(({ text, types }) =>
      types.size === 0 ? text : `${text}\n\nTypes: ${[...types].join(", ")}`,
    )
    .join("\n\n");
}

function hasDescription(section: string): boolean {
  return section.includes("| Description |") || section.split("\n\n").length > 2;
}

/** GitHub's anchors for the declarations of a page, such as "Queue", and their members: "Queue.add". */
function anchorsOf(page: string): Map<string, string> {
  const anchors = new Map<string, string>();
  const taken = new Set<string>();
  let declaration = "";
  const prose = page.replaceAll(/```[^]*?```/g, "");
  for (const [, level, heading = ""] of prose.matchAll(/^(#+) (.+)$/gm)) {
    const slug = heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-");
    let anchor = slug;
    for (let repeat = 1; taken.has(anchor); repeat++) anchor = `${slug}-${repeat}`;
    taken.add(anchor);
    const name = heading.replaceAll(/[\\()~]/g, "");
    if (level === "###") {
      declaration = name;
      anchors.set(name, anchor);
    } else if (level === "#####") anchors.set(`${declaration}.${name}`, anchor);
  }
  return anchors;
}
