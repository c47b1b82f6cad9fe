import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { profileNamed, profilePath, readProfiles, writeProfiles } from "./profile-file.ts";

let folder = "";
let path = "";

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "strata-profiles-"));
  path = profilePath({ XDG_CONFIG_HOME: folder });
});
afterEach(() => rm(folder, { recursive: true }));

describe("profiles", () => {
  it("are empty before the first write, and then as written", async () => {
    expect(await readProfiles(path)).toEqual({ current: undefined, profiles: new Map() });
    const content = {
      current: "local",
      profiles: new Map([["local", { brokers: "127.0.0.1:9095", tls: true }]]),
    };
    await writeProfiles(path, content);
    expect(await readProfiles(path)).toEqual(content);
  });

  it("keep the fields of a later release, without using them", async () => {
    await writeProfiles(path, { current: undefined, profiles: new Map() });
    const a = { brokers: "a:1", tls: true, later: [1] };
    await writeFile(path, JSON.stringify({ current: "b", later: 2, profiles: { a, b: a } }));
    expect(profileNamed(await readProfiles(path), "a")).toEqual({ brokers: "a:1", tls: true });
    await writeProfiles(path, {
      current: undefined,
      profiles: new Map([["a", { brokers: "a:2" }]]),
    });
    expect(JSON.parse(await readFile(path, "utf8"))).toEqual({
      later: 2,
      profiles: { a: { brokers: "a:2", later: [1] } },
    });
  });

  it("name the existing ones when an unknown one is chosen", async () => {
    const content = { current: undefined, profiles: new Map([["local", { brokers: "a:1" }]]) };
    expect(profileNamed(content, "local")).toEqual({ brokers: "a:1" });
    expect(() => profileNamed(content, "prod")).toThrow('no profile "prod"; there are local');
  });

  it("name the path that cannot be written", async () => {
    const file = join(folder, "file");
    await writeFile(file, "");
    const below = profilePath({ XDG_CONFIG_HOME: file });
    const writing = writeProfiles(below, { current: undefined, profiles: new Map() });
    await expect(writing).rejects.toMatchObject({ code: "DIRECTORY_UNUSABLE" });
    await expect(writing).rejects.toThrow(below);
  });

  it("are read as an editor on Windows saves them", async () => {
    await writeProfiles(path, { current: "a", profiles: new Map([["a", { brokers: "a:1" }]]) });
    const saved = `\uFEFF${await readFile(path, "utf8")}`.replaceAll("\n", "\r\n");
    await writeFile(path, saved, "utf16le");
    expect((await readProfiles(path)).current).toBe("a");
  });

  it.each(["{", '{"profiles":{"a":{}}}', '{"profiles":[]}'])("refuse %s", async (text) => {
    await writeProfiles(path, { current: undefined, profiles: new Map() });
    await writeFile(path, text);
    await expect(readProfiles(path)).rejects.toMatchObject({ code: "INVALID_CONFIG" });
  });
});
