import { encodeUtf8 } from "@stratalog/base";
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Alias, parse } from "yaml";
import { Problems } from "../core/problems.ts";
import { readClusterFile } from "../core/read-cluster-file.ts";
import { scheduleOptions } from "../core/schedule-options.ts";
import { parseYaml } from "./parse-yaml.ts";
import { writeYaml } from "./write-yaml.ts";

function read(input: string | Uint8Array) {
  const problems = new Problems();
  const root = parseYaml(typeof input === "string" ? encodeUtf8(input) : input, problems);
  const file = root && readClusterFile(root, Date.UTC(2030, 0), problems);
  return { file, problems: problems.all.map(({ line, message }) => `${line}: ${message}`) };
}

const SAMPLE = `topics:
  - { name: orders, partitions: 6, keyIndex: true }
queues:
  - name: mail
    schedules:
      - name: digest
        everyMs: 5000
        value: |
          Grüße
          aus Köln
`;

describe("a cluster file", () => {
  it.each([
    ["a byte order mark", `\uFEFF${SAMPLE}`],
    ["CRLF", SAMPLE.replaceAll("\n", "\r\n")],
    ["CR", SAMPLE.replaceAll("\n", "\r")],
    ["UTF-16", Buffer.from(`\uFEFF${SAMPLE}`, "utf16le")],
    ["comments", `${SAMPLE.replace("topics:", "topics: # ours")}# end`],
    [
      "a comment that is not UTF-8",
      Buffer.concat([Buffer.from(SAMPLE), Buffer.from("# ü", "latin1")]),
    ],
  ])("is the same with %s", (_, variant) => {
    expect(read(variant)).toEqual({ file: read(SAMPLE).file, problems: [] });
  });

  it.each([
    ['// ours\n{ "topics": [] }', 1],
    ['{\n  // ours\n  "topics": []\n}', 2],
    ['{ "topics": [\n  { "name": "a" }, /* "b"\n */ { "name": "c" }\n] }', 2],
  ])("names the comment in the JSON %j", (text, line) => {
    expect(read(text).problems).toEqual([expect.stringMatching(`^${line}: JSON has no comments`)]);
  });

  it.each(['{ "x-a": "\\" // b" }', "{ x-a: http://b }", '# see a//b\n{ "topics": [] }'])(
    "finds no comment in %j",
    (text) => expect(read(text).problems).toEqual([]),
  );

  it("does not take null for a name", () => {
    expect(read('{ "topics": [{ "name": null }, { "name": "null" }] }').problems).toEqual([
      "1: name is null; it must be a string",
    ]);
  });

  it("keeps names and values as they were written", () => {
    const { file, problems } = read(`
      topics:
        - { name: 007, config: { max.compaction.lag.ms: 9223372036854775807 } }
        - { name: 1e3 }
        - { name: true }
      queues:
        - name: yes
          schedules:
            - { name: 1.0, everyMs: 1000, key: 0x10, value: { id: 12345678901234567890, on: no } }
    `);
    expect(problems).toEqual([]);
    expect(file?.topics.map(({ name }) => name)).toEqual(["007", "1e3", "true"]);
    expect(file?.topics[0]?.settings.get("max.compaction.lag.ms")?.value).toBe(
      "9223372036854775807",
    );
    const [schedule] = file!.queues[0]!.schedules!.value;
    expect({ name: schedule!.name, ...scheduleOptions(schedule!) }).toEqual({
      name: "1.0",
      everyMs: 1_000,
      key: "0x10",
      value: '{"id":12345678901234567890,"on":"no"}',
    });
  });

  it("takes durations and sizes with units", () => {
    const text = (day: string, size: string): string => `
      topics:
        - { name: a, config: { retention.ms: ${day}, retention.bytes: ${size} } }
        - { name: b, deduplication: { windowMs: ${day} } }
        - { name: c, tieredStorage: { localRetentionBytes: ${size} } }
      queues:
        - name: 1d
          keepDeadMs: ${day}
          retry: { maxBackoffMs: ${day} }
          rate: { max: 1, perMs: ${day} }
          schedules: [{ name: s, everyMs: ${day}, value: 1d }]
      quotas: [{ user: u, produce: ${size} }]`;
    const { file } = read(text("86400000", "10485760"));
    expect(read(text("1d", "10MiB"))).toEqual({ file, problems: [] });
  });

  it("ignores x- keys, and finds an alias's latest anchor without a search", () => {
    const search = vi.spyOn(Alias.prototype, "resolve");
    onTestFinished(() => search.mockRestore());
    const { file, problems } = read(`
      x-defaults: &d { partitions: 2 }
      topics:
        - { <<: *d, name: a, x-next: &d { partitions: 3 } }
        - { <<: *d, name: b }`);
    expect(problems).toEqual([]);
    expect(file?.topics.map(({ partitions }) => partitions?.value)).toEqual([2, 3]);
    expect(search).not.toHaveBeenCalled();
  });

  it.each(['{"id":1}\n', "id,name\n", "- users: 1\n"])("is not a long run of %j", (record) => {
    expect(read(record.repeat(40_000)).problems).toEqual([
      expect.stringContaining("strata produce"),
    ]);
  });

  it.each(['{ "topics": [] }', "%YAML 1.2\n---\n# ours\nx-a: 1", "<<: { users: [] }", SAMPLE])(
    "may be long if it starts with %j",
    (start) => expect(read(`${start}\n#${"-".repeat(300_000)}`).problems).toEqual([]),
  );

  it("shares options through anchors, and grants through roles", () => {
    const { file } = read(`
      queues:
        - &base { name: a, attempts: 2, lockMs: 5000 }
        - { <<: *base, name: b, attempts: 3 }
      roles:
        - { name: reader, grants: [{ read: [a, b], describeGroup: "g*" }] }
      users:
        - name: u
          roles: [reader]
          grants: [{ right: read, resource: topic, pattern: a }, { admin: true }]
    `);
    expect(Object.fromEntries(file!.queues[1]!.options)).toEqual({
      attempts: { value: 3, line: 4 },
      lockMs: { value: 5_000, line: 3 },
    });
    expect(file?.users[0]?.grants.map((grant) => Object.values(grant).join(" "))).toEqual([
      "read topic a",
      "read topic b",
      "describe group g*",
      "manage cluster ",
    ]);
  });

  it.each([
    ["topic: []", '1: the file has no option "topic": did you mean "topics"?'],
    [
      "topics:\n- name: a\n  partitons: 2",
      '3: a topic has no option "partitons": did you mean "partitions"?',
    ],
    ["topics:\n- nmae: a", 'did you mean "name"?'],
    ["topics:\n- { name: a, replicas: 3 }", 'did you mean "replicationFactor"?'],
    ["topics:\n- { name: a, retention.ms: 3 }", 'put it under "config"'],
    [
      "topics:\n- name: a\n  config:\n    retention.sm: 3",
      '4: there is no topic setting "retention.sm": did you mean "retention.ms"?',
    ],
    ["topics:\n- name: a\n  config:\n    retention.ms:", "4: retention.ms is empty"],
    [
      "topics:\n- { name: a, tieredStorage: { localRetentionMS: 1 } }",
      'did you mean "localRetentionMs"?',
    ],
    ["topics:\n- { name: a, keyIndex: yes }", 'keyIndex is "yes"; it must be true or false'],
    ["topics:\n- { name: a, keyIndex: null }", "keyIndex is null"],
    ["topics:\n- { name: a, partitions: 1.5 }", "it must be an integer from 1 to 2000"],
    [
      "topics:\n- { name: a, keyIndex: true, config: { index.keys: false } }",
      "keep one of the two",
    ],
    ["topics:\n- { name: a, dryRun: true }", "pass --dry-run"],
    ["topics:\n- name: a\n- name: a", "3: a is listed twice; it is also on line 2"],
    ["topics:\n- name: a\n  name: b", "3: this key is given twice"],
    ["topics:\n  a: { partitions: 1 }", "1: topics must be a list"],
    ["topics:\n- { name: a, __proto__: 1 }", 'no option "__proto__"'],
    ["queues:\n- { name: a, attempts: null }", "attempts is null"],
    ["queues:\n- { name: a, rate: { max: 1 } }", "rate needs perMs"],
    ["queues:\n- { name: a, attempts: 2, retry: { attempts: 3 } }", "set only one of the two"],
    [
      "queues:\n- name: a\n  schedules:\n  - name: s\n    cron: 61 * * * *",
      "5: invalid cron pattern",
    ],
    [
      "queues:\n- name: a\n  schedules:\n  - name: s\n    cron: */5 * * * *",
      "5: a value that starts with * needs quotes",
    ],
    [
      "queues:\n- { name: a, schedules: [{ name: s, everyMs: 1000, value: { base64: '?' } }] }",
      "not valid base64",
    ],
    ["users:\n- name: u\n  grants:\n  - read: *", "4: a value that starts with * needs quotes"],
    ["users:\n- { name: u, grants: [{ read: true }] }", "it must be the name of a topic"],
    ["users:\n- { name: u, grants: [{ right: read, resource: topic }] }", "matches no topic"],
    [
      "roles: [{ name: reader }]\nusers:\n- { name: u, roles: [raeder] }",
      '3: there is no role "raeder": did you mean "reader"?',
    ],
    [
      "quotas:\n- { user: u, produce: 10Mb }",
      "it must be an integer of at least 0, or null; a rate takes",
    ],
    ["topics:\n- { name: a, config: { retention.ms: 6M } }", "a duration takes ms, s, m (minutes)"],
    ["topics: []\n---\nqueues: []", "2: the file must have one YAML document"],
    ["topics: &a [*a]", "nested or repeated too often"],
    [
      "topics:\n- name:\u00A0a\n  partitions: 1",
      "2: invalid YAML: replace this line's no-break space",
    ],
    [" \n", "the file is empty"],
    [Buffer.from("users:\n- name: müller", "latin1"), "2: this line is not UTF-8"],
  ])("refuses %j", (text, problem) => {
    expect(read(text).problems).toEqual([expect.stringContaining(problem)]);
  });

  it.each([
    "hunter2",
    "users: [{ name: u, password: hunter2 }]",
    "users: [{ name: u, password:hunter2 }]",
    'a: "hunter2',
  ])("does not repeat the password in %j", (text) => {
    const { problems } = read(text);
    expect(problems).toHaveLength(1);
    expect(problems[0]).not.toContain("hunter2");
  });
});

describe("an exported schedule", () => {
  const words = [
    "yes",
    "007",
    "a: b",
    "null",
    "~",
    "",
    " a ",
    "a\n",
    "\n b",
    "#",
    "*",
    "<<",
    "1:30",
    "2030-01-01",
    "\uFEFFa",
    "\uFFFD",
    "\u2028",
    "a\r\n",
    "a\tb",
    "base64",
    "__proto__",
    "7",
    "job.priority",
    "\u{E0001}",
  ];
  const text = fc.oneof(fc.constantFrom(...words), fc.string({ unit: "binary" }), fc.string());
  const bytes = fc.option(fc.oneof(text.map(encodeUtf8), fc.uint8Array()));
  const headers = fc.array(fc.record({ key: text, value: bytes }), { maxLength: 3 });

  it("is read back with the same bytes, and means the same in YAML 1.1", async () => {
    const plain = (value: unknown): unknown => JSON.parse(JSON.stringify(value));
    await fc.assert(
      fc.property(fc.record({ key: bytes, value: bytes, headers }), (job) => {
        const schedule = { name: "s", ...scheduleOptions({ name: "s", everyMs: 1_000, job }) };
        const content = { queues: [{ name: "q", schedules: [schedule] }] };
        const yaml = writeYaml(content, "a comment");
        const { file, problems } = read(yaml);
        expect(problems).toEqual([]);
        expect(plain(file?.queues[0]?.schedules?.value[0]?.job)).toEqual(plain(job));
        expect(plain(parse(yaml, { version: "1.1" }))).toEqual(plain(content));
      }),
      { numRuns: 100 },
    );
  });
});
