import { execFileSync } from "node:child_process";
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { runsOn } from "@stratalog/base/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { readEventFile } from "./event-file.ts";
import { decodeFileEvent, encodeFileEvent, type FileEvent } from "./file-event.ts";
import { FileTreeFold, formatTree, treeDifferences } from "./file-tree.ts";
import { readGitHistory } from "./git-history.ts";
import { readBundledHistory, readOwnHistory } from "./own-history.ts";

let folder = "";
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "stratalog-history-"));
});
afterAll(async () => {
  await rm(folder, { recursive: true });
});

const a = "a".repeat(40);
const b = "b".repeat(40);

function event(seq: number, change: Partial<FileEvent>): FileEvent {
  return {
    seq,
    type: "FileAdded",
    repo: "here",
    commit: a,
    time: 1000 * seq,
    path: "file",
    mode: "100644",
    blob: a,
    ...change,
  };
}

const story = [
  event(0, { path: "z" }),
  event(1, { path: "Zä" }),
  event(2, { path: "z", type: "FileModified", blob: b }),
  event(3, { path: "gone" }),
  { seq: 4, type: "FileDeleted", repo: "here", commit: a, time: 4000, path: "gone" },
] as const satisfies readonly FileEvent[];

function fold(events: readonly FileEvent[], endSeq: number): string {
  const result = new FileTreeFold(endSeq);
  for (const item of events) result.apply(item);
  return formatTree(result.tree);
}

describe("FileTreeFold", () => {
  it("adds, modifies and deletes up to its mark, sorted as git sorts", () => {
    expect(fold(story, 5)).toBe(`100644\t${a}\tZä\n100644\t${b}\tz\n`);
    expect(fold(story, 4)).toContain("\tgone\n");
    expect(fold(story, 2)).toBe(`100644\t${a}\tZä\n100644\t${a}\tz\n`);
    expect(fold(story, 0)).toBe("");
  });

  it("needs the order of each path alone", () => {
    const interleaved = [story[3], story[4], story[1], story[0], story[2]];
    expect(fold(interleaved, 5)).toBe(fold(story, 5));
    const swapped = [story[2], story[0]];
    expect(treeDifferences(fold([story[0], story[2]], 5), fold(swapped, 5))).toEqual([
      `- 100644\t${b}\tz`,
      `+ 100644\t${a}\tz`,
    ]);
  });
});

describe("file events", () => {
  it("survive their bytes", () => {
    for (const item of story) expect(decodeFileEvent(encodeFileEvent(item))).toEqual(item);
  });

  it.each(["{}", "nonsense", '{"seq":-1}'])("are refused as %j", (text) => {
    expect(() => decodeFileEvent(new TextEncoder().encode(text))).toThrow("not a file event");
  });
});

describe("readEventFile", () => {
  const lines = story.map((item) => JSON.stringify(item)).join("\n");

  it("reads plain and zipped files with the trees beside them", async () => {
    await writeFile(join(folder, "story.jsonl"), `${lines}\n`);
    await writeFile(join(folder, "story.jsonl.gz"), gzipSync(lines));
    await writeFile(join(folder, "story.tree-at-5.tsv"), fold(story, 5));
    await writeFile(join(folder, "story.tree-at-2.tsv"), fold(story, 2));
    const plain = await readEventFile(join(folder, "story.jsonl"));
    const zipped = await readEventFile(join(folder, "story.jsonl.gz"));
    expect(plain.events).toEqual(story);
    expect(zipped.events).toEqual(plain.events);
    expect(zipped.marks.map(({ endSeq }) => endSeq)).toEqual([2, 5]);
  });

  it("reads them as an editor on Windows saves them", async () => {
    const saved = `\uFEFF${lines}\n\n`.replaceAll("\n", "\r\n");
    const tree = `\uFEFF${fold(story, 5)}`.replaceAll("\n", "\r\n");
    await writeFile(join(folder, "saved.jsonl"), saved, "utf16le");
    await writeFile(join(folder, "saved.tree-at-5.tsv"), tree);
    const history = await readEventFile(join(folder, "saved.jsonl"));
    expect(history.events).toEqual(story);
    expect(history.marks[0]?.tree).toBe(fold(story, 5));
  });

  it.each([
    ["bad.jsonl", `${lines}\n{"seq":5}`, "bad.jsonl line 6: not a file event"],
    ["gap.jsonl", lines.split("\n").slice(1).join("\n"), "events count from 0"],
    ["cut.jsonl.gz", "not zipped", "cannot read"],
    ["name.json", "", "must be named NAME.jsonl"],
  ])("refuses %s and says where", async (name, text, expected) => {
    await writeFile(join(folder, name), text);
    await expect(readEventFile(join(folder, name))).rejects.toThrow(expected);
  });

  it("refuses a tree of more events than there are, and a file that is not there", async () => {
    await writeFile(join(folder, "short.jsonl"), "");
    await writeFile(join(folder, "short.tree-at-9.tsv"), "");
    await expect(readEventFile(join(folder, "short.jsonl"))).rejects.toThrow("is for 9 events");
    await expect(readEventFile(join(folder, "none.jsonl"))).rejects.toThrow("cannot read");
  });
});

describe.runIf(runsOn("POSIX", "unusual file names"))("a git repository", () => {
  let project: string;

  function git(...args: readonly string[]): string {
    return execFileSync("git", args, { cwd: project, encoding: "utf8" }).trim();
  }

  function commit(time: number): string {
    const date = `@${time} +0000`;
    const env = { ...process.env, GIT_AUTHOR_DATE: date, GIT_COMMITTER_DATE: date };
    const identity = ["-c", "user.name=a", "-c", "user.email=a@b"];
    execFileSync("git", [...identity, "commit", "-qm", "m"], { cwd: project, env });
    return git("rev-parse", "HEAD");
  }

  beforeAll(async () => {
    project = join(folder, "project");
    await mkdir(project);
    git("init", "--quiet");
    await writeFile(join(project, ":odd name"), "1");
    await writeFile(join(project, "run\nme"), "2", { mode: 0o755 });
    git("add", "--all");
    commit(10);
  });

  it("gives its changes in order and the tree that they result in, whatever the paths", async () => {
    await rm(join(project, ":odd name"));
    await rm(join(project, "run\nme"));
    await symlink("nowhere", join(project, "run\nme"));
    git("add", "--all");
    git("update-index", "--add", "--cacheinfo", `160000,${b},sub`);
    const head = commit(20);
    const { events = [], marks = [] } = (await readGitHistory(project)) ?? {};
    expect(events.map(({ type, path, time }) => [type, path, time])).toEqual([
      ["FileAdded", ":odd name", 10_000],
      ["FileAdded", "run\nme", 10_000],
      ["FileDeleted", ":odd name", 20_000],
      ["FileModified", "run\nme", 20_000],
      ["FileAdded", "sub", 20_000],
    ]);
    expect(events[3]).toMatchObject({ seq: 3, mode: "120000", commit: head });
    expect(events[2]).not.toHaveProperty("mode");
    expect(marks).toEqual([{ endSeq: 5, tree: fold(events, 5), source: "git ls-tree -r" }]);
  });

  it("is not read for a package that is installed in it", async () => {
    const installed = join(project, "vendor", "stratalog");
    await mkdir(installed, { recursive: true });
    expect(await readOwnHistory(installed)).toEqual(await readBundledHistory());
  });

  it("has no history in a folder below it, and none where there is no repository", async () => {
    await mkdir(join(project, "below"));
    expect(await readGitHistory(join(project, "below"))).toBeUndefined();
    expect(await readGitHistory(folder)).toBeUndefined();
  });
});
