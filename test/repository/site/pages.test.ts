// The parts of the documentation site that need no generator.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { workingTree } from "../../../scripts/site/generator-input.mjs";
import { menuOf } from "../../../scripts/site/menu.mjs";
import { collectPages, HOME, sitePathOf } from "../../../scripts/site/pages.mjs";
import { readSourceTree } from "../../kit/repository/source-tree.ts";
import { repositoryRoot } from "../../kit/skips.ts";

function siteOf(given: Record<string, string>) {
  const always = { [HOME]: "# Welcome", "docs/README.md": "# Manual" };
  const files = new Map(Object.entries({ ...always, ...given }));
  const below = (folder: string) =>
    [...files.keys()].filter((path) => path.startsWith(`${folder}/`));
  const repository = {
    kindOf: (path: string) =>
      files.has(path) ? "file" : below(path).length > 0 ? "folder" : undefined,
    list: (folder: string) => [
      ...new Set(below(folder).map((path) => path.slice(folder.length + 1).split("/")[0])),
    ],
    read: (path: string) => files.get(path),
  };
  const site = collectPages(repository);
  return {
    ...site,
    menu: menuOf(repository, site.pages),
    sitePaths: [...site.pages.keys()].map((path) => sitePathOf(repository, path)),
    textOf: (path: string) => site.pages.get(path).text,
  };
}

describe("the pages", () => {
  it("are those that links lead to, and a folder shows its README", () => {
    const site = siteOf({
      "README.md": "# Home\n[a](a/#top) ![picture](a/b.png) [web](https://example.com/x.md)",
      "a/README.md": "# A\n[home](../README.md)",
      "a/b.png": "",
      "notes.md": "# Private notes",
    });
    expect([...site.pages.keys()]).toEqual([HOME, "README.md", "docs/README.md", "a/README.md"]);
    expect([...site.images]).toEqual(["a/b.png"]);
    expect(site.textOf("README.md")).toContain(
      "[a](a/index.md#top) ![picture](a/b.png) [web](https://example.com/x.md)",
    );
    expect(site.textOf("a/README.md")).toContain("[home](../overview.md)");
  });

  it("show a linked source file as it is, and list a linked folder", () => {
    const source = "echo '```' [not](a-link)";
    const site = siteOf({
      "README.md": "# Home\n[CI](.ci/run) [folder](src)",
      ".ci/run": source,
      "src/design.md": "# The design",
      "src/key.pem": "secret",
    });
    expect(site.textOf("README.md")).toContain("[CI](dot-ci/run.md) [folder](src/index.md)");
    expect(site.textOf(".ci/run")).toContain(`\`\`\`\`text\n${source}\n\`\`\`\`\n`);
    expect(site.textOf("src")).toContain("- [The design](design.md)\n- `key.pem`\n");
    expect([site.pages.has("src/key.pem"), site.problems]).toEqual([false, []]);
  });

  it("have their broken links reported, except for those in code", () => {
    const text = "# Home\n[a](gone.md) [b](../out.md) `[c](code)`\n```js\nlist[0](x);\n```";
    expect(siteOf({ "README.md": text, "../out.md": "" }).problems).toEqual([
      "README.md links to gone.md, which is not in the repository",
      "README.md links to ../out.md, which is not in the repository",
    ]);
  });

  it("begin with the first page, whose links lead from the root of the site", () => {
    const site = siteOf({ "README.md": "# Home", [HOME]: "[limits](../../README.md#limits)" });
    expect(site.sitePaths).toEqual(["index.md", "overview.md", "docs/index.md"]);
    expect(site.textOf(HOME)).toContain("[limits](overview.md#limits)");
  });

  it("get their menu from the manual's index", () => {
    const { menu } = siteOf({
      "README.md": "# Home",
      "docs/README.md": "# Manual\n## Guides\n### Types\n- [`Job<T>`](api/README.md): jobs",
      "docs/api/README.md": "# API\n[one](job.md#add), [two](job.md), [home](../../README.md)",
      "docs/api/job.md": "# Jobs",
    });
    const entry = {
      text: "Job&lt;T>",
      link: "/docs/api/",
      items: [{ text: "Jobs", link: "/docs/api/job" }],
    };
    expect(menu).toMatchObject([{ text: "Guides", items: [{ text: "Types", items: [entry] }] }]);
  });
});

describe("the site of this repository", () => {
  const { files } = readSourceTree(repositoryRoot);
  const textOf = (wanted: string) => files.find(({ path }) => path === wanted)!.text;
  const { pages, problems } = collectPages(workingTree);

  it("has no broken link", () => {
    expect(problems).toEqual([]);
  });

  it("has each page of the manual in its menu and its search, except the index", () => {
    const menu = JSON.stringify(menuOf(workingTree, pages));
    const isInMenu = (path: string) => menu.includes(`"/${path.replace(/(?:README)?\.md$/, "")}"`);
    const isSearched = (path: string) => pages.get(path).text.startsWith("---\nsearch: true");
    const wanted =
      /^(?:docs|decisions)\/.*\.md$|^packages\/(?:[^/]+\/)?(?!src\/|testdata\/|data\/|examples\/)[^/]+\/(?:README|ERRORS|METRICS)\.md$/;
    const paths = files.map(({ path }) => path).filter((path) => wanted.test(path));
    expect(paths.filter((path) => !isInMenu(path))).toEqual(["docs/README.md"]);
    expect(paths.filter((path) => !isSearched(path))).toEqual(["docs/README.md"]);
  });

  it("has its generator outside of the workspace, at exact versions with a reason", () => {
    const { dependencies } = JSON.parse(textOf("scripts/site/package.json"));
    for (const [name, version] of Object.entries(dependencies)) {
      expect(version).toMatch(/^\d+\.\d+\.\d+$/);
      expect(textOf("decisions/dependencies.md").includes(`\`${name}\``), name).toBe(true);
    }
    expect(workingTree.read("pnpm-lock.yaml").includes("vitepress")).toBe(false);
    expect(workingTree.read("scripts/site/package-lock.json").includes('"resolved"')).toBe(false);
  });
});

it.each([
  [["serve", "--help"], 0, "npm run site -- [--port PORT]"],
  [["build", "--help"], 0, "npm run site:build -- [--base PATH]"],
  [["serve", "--port", "70000"], 2, '--port takes a number from 1 to 65535, not "70000"'],
  [["build", "--base", "docs"], 2, "--base takes a path that begins and ends with a slash"],
  [["build", "--port", "80"], 2, "npm run site:build -- --help"],
])("the command answers %j without installing the generator", (args, code, message) => {
  const main = join(repositoryRoot, "scripts/site/main.mjs");
  const { status, stdout, stderr } = spawnSync(process.execPath, [main, ...args], {
    encoding: "utf8",
  });
  expect([status, stdout + stderr]).toEqual([code, expect.stringContaining(message)]);
  expect(stderr).not.toContain("installing");
});
