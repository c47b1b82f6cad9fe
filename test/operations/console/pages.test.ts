import { execFileSync } from "node:child_process";
import { type ProducerRecord, partitionOfKey, type Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { eventually } from "../../kit/waits/eventually.ts";
import { isRequired } from "../../kit/skips.ts";
import { expectAccessible } from "./accessibility.ts";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab, canUseBrowser } from "../../kit/browser/console-tab.ts";
import { seedMail } from "../../kit/loads/sample-mail.ts";
import {
  letterHeaders,
  MARKUP,
  MARKUP_SHOWN,
  numbers,
  START_MS,
  stored,
} from "./sample-records.ts";
import { DECLINED_ORDER, seedShop } from "../../kit/loads/sample-shop.ts";

let cluster: TestCluster;
let log: Stratalog;
let browser: Browser;
let tab: ConsoleTab;

async function send(
  topic: string,
  records: readonly Omit<ProducerRecord, "topic">[],
  compression: "none" | "gzip" | "zstd" = "none",
): Promise<void> {
  if (!(await log.admin().listTopics()).some(({ name }) => name === topic)) {
    await log.admin().createTopic({ name: topic, partitions: 3 });
  }
  await using producer = log.producer({ compression });
  await Promise.all(records.map((record) => producer.send({ topic, ...record })));
}

const shownKeys = async (count: number) =>
  (await tab.cells("Records")).slice(0, count).map((cells) => cells[3]);

describe.skipIf(!canUseBrowser())("the console in a browser", () => {
  beforeAll(async () => {
    const starting = startTestCluster({ brokers: 3, settings: { "log.cleaner.backoff.ms": 100 } });
    [cluster, browser] = await Promise.all([starting, launchChromium()]);
    log = cluster.connect();
    tab = await ConsoleTab.open(browser, cluster.consoleUrls[0]!);
  });
  afterEach(() => expect(tab.complaints.splice(0)).toEqual([]));
  afterAll(async () => {
    await browser?.close();
    await log?.close();
    await cluster?.stop();
  });

  it("leads from an empty cluster to a first record, which a consumer gets as it was typed", async () => {
    await tab.sees(`--brokers ${cluster.addresses.join(",")}`);
    await expectAccessible(tab);
    await tab.press("Create the first topic");
    await tab.fill("Name", "first");
    await tab.fill("Partitions", "5");
    await tab.press("Create");
    await tab.sees("This topic is empty");
    await tab.press("Send a record");
    await tab.fill("Key", "schlüssel");
    await tab.fill("Value", '{"n": 9007199254740993}');
    await tab.press("Add header");
    await tab.fill("Header name", "source");
    await tab.fill("Header value", "page");
    await expectAccessible(tab);
    await tab.press("Send");
    await tab.sees("1 of 1 record");
    await tab.page.keyboard.press("j");
    await tab.press("Send again");
    await tab.press("Send");
    await tab.sees("2 of 2 records");
    await tab.press("Edit and send");
    await tab.fill("Value", "edited");
    await tab.press("Send");
    await tab.sees("3 of 3 records");
    const same = [partitionOfKey(Buffer.from("schlüssel"), 5), "schlüssel", "page"];
    const got = (await stored(log, "first")).map((each) => [
      each.partition,
      each.keyText(),
      each.header("source"),
      each.text(),
    ]);
    const typed = [...same, '{"n": 9007199254740993}'];
    expect(got).toEqual([typed, typed, [...same, "edited"]]);
  });

  it("grows, configures and deletes a topic", async () => {
    await send("brief", []);
    await tab.go("topics/brief/partitions");
    await tab.press("Add partitions");
    await tab.press("Add");
    await tab.sees("4 partitions");
    await tab.go("topics/brief/settings");
    await tab.page
      .getByRole("row", { name: /^retention.ms/ })
      .getByRole("button")
      .click();
    await tab.fill("retention.ms", "7654321");
    await tab.fill("Type the topic's name to confirm", "brief");
    await tab.press("Save");
    await tab.sees(/This topic\s+7654321/);
    await tab.press("Delete topic");
    await tab.fill("Type its name to confirm", "brief");
    await tab.press("Delete");
    await expect
      .poll(async () => (await log.admin().listTopics()).map(({ name }) => name))
      .not.toContain("brief");
  });

  it("reads a key's history by the index, and shows the state of an index", async () => {
    const binary = Uint8Array.of(0, 255);
    await send("indexed", [
      ...Array.from({ length: 1_002 }, (_, n) => ({ key: "ä", value: { n, sign: "€" } })),
      { key: binary, value: "x" },
      { key: binary, value: null },
    ]);
    const change = async (name: string, value = "true") => {
      await tab.page.getByRole("row", { name }).getByRole("button").click();
      await tab.fill(name, value);
    };
    await tab.go("topics/indexed/settings");
    await change("index.keys");
    await tab.press("Save");
    await tab.sees(/index.keys\s+This topic\s+true/);
    await change("cleanup.policy", "compact");
    await tab.sees("compaction deletes all but the last record of each key");
    await tab.press("Cancel");
    await tab.go("topics/indexed/history", { key: "ä" });
    await tab.sees(/Key index ready[^]*1,002 records from the key index[^]*"sign": "€"/);
    await tab.sees("record 1,002 of 1,002");
    await tab.go("topics/indexed/history", { keyhex: "00ff" });
    await tab.sees(/2 records from the key index · revision none[^]*Deleted/);
    await send("stray", [
      { key: "a", partition: (partitionOfKey(Buffer.from("a"), 3) + 1) % 3, value: 1 },
    ]);
    await log.admin().alterConfig("stray", { set: { "index.keys": "true" } });
    await tab.go("topics/stray/settings");
    await tab.sees(/Key index failed[^]*the key a is in partition/);
    for (const name of ["indexed", "stray"]) await log.admin().deleteTopic(name);
  });

  it("shows what waits for compression, what it saves, and why it is off", async () => {
    const [name, delay] = ["roomy", "segment.compression.delay.ms"];
    await log.admin().createTopic({ name, partitions: 1, config: { "segment.bytes": "65536" } });
    for (let sent = 0; sent < 4; sent++)
      await log.producer().send({ topic: name, value: new Uint8Array(40_000) });
    await tab.go("topics");
    await tab.sees(/roomy\s+1\s+4\s+15\d.\d KiB\s+15\d.\d KiB\s+11\d.\d KiB to compress/);
    await log.admin().alterConfig(name, { set: { [delay]: "0" } });
    await tab.go("", { partition: "roomy/0" });
    await tab.sees(/Size\s+15\d.\d KiB\s+On disk\s+[34]\d.\d KiB\s+To compress\s+0 B/i);
    await log.admin().alterConfig(name, { set: { "retention.ms": "3600000" } });
    await tab.go("topics/roomy/settings");
    await tab.sees("not compressed, because retention.ms is below one day");
    await log.admin().deleteTopic(name);
  });

  describe("over a shop", () => {
    beforeAll(() => seedShop(log));

    it.each([
      ["", { partition: "orders/3" }, "Raft term"],
      ["topics", {}, "960 behind"],
      [
        "topics/orders",
        { q: `key:${DECLINED_ORDER}`, record: "3-7" },
        /4 found[^]*History of this key/,
      ],
      ["topics/orders/history", { key: DECLINED_ORDER }, "record 4 of 4"],
      ["topics/orders/partitions", {}, "Partition 11"],
      ["topics/orders/settings", {}, "retention.ms"],
      ["groups", {}, /shipping[^]*960/],
      ["groups/shipping", {}, /960\s+records behind/],
      ["dead-letters", {}, "1 waiting"],
      ["dead-letters/orders.dlq", { record: "0-0" }, /the card has expired\n +at [^]*Origin/],
      ["settings", { q: "node.id" }, /Broker 3\s+3/],
    ])("shows /%s without a barrier", async (path, parameters, text) => {
      await tab.go(path, parameters);
      await tab.sees(text);
      await expectAccessible(tab);
    });

    it("goes to a topic and back in a key's time by the keyboard", async () => {
      await tab.page.keyboard.press("Control+k");
      await tab.fill("Topic, queue, group or page", "paym");
      await tab.sees(/payments\s+Topic/);
      await tab.page.keyboard.press("Enter");
      await tab.sees("of 599 records");
      await tab.go("topics/orders/history", { key: DECLINED_ORDER });
      await tab.sees('"status": "delivered"');
      await tab.page.keyboard.type("kk");
      await tab.sees("record 2 of 4");
      const state: object = JSON.parse(await tab.page.innerText("pre"));
      expect(state).toMatchObject({ status: "paid", gift: false });
      expect(state).not.toHaveProperty("parcel");
    });

    it("shows the SDK's plan of a reset, and stores that", async () => {
      const plan = await log.admin().planOffsetReset("shipping", { to: { shift: 80 } });
      await tab.go("groups/shipping");
      await tab.press("Reset offsets");
      await tab.press("Shift");
      await tab.fill("Shift", "80");
      const rows = plan.map(({ partition, from, to, lag }) => [
        `orders/${partition}`,
        `${from}`,
        `${to}`,
        `${lag}`,
      ]);
      await expect.poll(() => tab.cells("Plan")).toEqual(rows);
      await expectAccessible(tab);
      await tab.press("Store these offsets");
      await tab.sees("Stored 12 offsets");
      const lags = await log.admin().groupLag("shipping");
      expect(lags.map(({ committed }) => committed)).toEqual(plan.map(({ to }) => to));
    });

    it("shows the records that a group has missed apart from its lag", async () => {
      const [admin, topic] = [log.admin(), "expiring"];
      await admin.createTopic({ name: topic });
      await log.producer().sendBatch({ topic, records: Array(10).fill({ value: "x" }) });
      await admin.commitOffsets("slow", [{ topic, partition: 0, offset: 2n }]);
      await admin.deleteRecords(topic, { before: { offset: 9 } });
      await tab.go("groups/slow");
      await tab.sees("This group has missed 7 records");
      await tab.sees(/Lag\s+1\s+records behind/);
      await admin.deleteGroup("slow");
      await admin.deleteTopic(topic);
    });

    it("names the members that stand in the way of a reset, as text", async () => {
      await using other = cluster.connect({ clientId: MARKUP });
      void other
        .consumer({ group: "billing", topics: ["orders"], instanceId: MARKUP })
        .run({ handler: () => {} });
      await expect
        .poll(async () => (await log.admin().describeGroup("billing")).members)
        .toHaveLength(1);
      await tab.go("groups/billing");
      await tab.sees(`${MARKUP_SHOWN}\n${MARKUP_SHOWN}`);
      await tab.press("Reset offsets");
      await tab.sees(`(${MARKUP_SHOWN}); stop them first GROUP_NOT_EMPTY`);
      expect(await tab.page.getByText("Store these offsets").isDisabled()).toBe(true);
    });

    it("offers the partition of its origin for the copy of a dead letter", async () => {
      const [letter] = await stored(log, "orders.dlq");
      await tab.go("dead-letters/orders.dlq", { record: "0-0" });
      await tab.press("Edit and send a copy");
      expect(await tab.front.getByLabel("Partition").inputValue()).toBe(
        letter?.header("dlq.partition"),
      );
      await tab.page.keyboard.press("Escape");
    });

    it("sends one dead letter back, once no other group reads its topic", async () => {
      await tab.go("dead-letters/orders.dlq", { record: "0-0" });
      await tab.press("Send back");
      await tab.press("Send back");
      await tab.sees("processed again by group shipping");
      const offsets = await log.admin().deleteOffsets("shipping", { topic: "orders" });
      await tab.press("Send back");
      await tab.sees("No dead letters are waiting");
      await log.admin().commitOffsets("shipping", offsets);
      const own = (await stored(log, "orders")).filter((each) => each.keyText() === DECLINED_ORDER);
      expect([own[4]?.text(), own[4]?.headers]).toEqual([own[1]?.text(), own[1]?.headers]);
    });
  });

  it("warns before it sends a message id or an event again", async () => {
    const topic = "webhooks";
    await log
      .admin()
      .createTopic({ name: topic, partitions: 1, deduplication: true, keyIndex: true });
    await log.producer().send({ topic, key: "k", value: "paid", id: "hook-1" });
    await tab.go(`topics/${topic}`, { record: "0-0" });
    await tab.press("Send again");
    await tab.sees(/message id twice[^]*second event of its key/);
    await tab.page.keyboard.press("Escape");
  });

  describe("over a queue", () => {
    const counts = () => log.queue({ name: "mail" }).counts();

    it("teaches the first command, and then says what each job waits for", async () => {
      await tab.go("queues");
      await tab.sees(/No queues yet[^]*queue create mail/);
      await seedMail(log, MARKUP);
      await tab.go("queues");
      await tab.sees(/mail\s+outbox\s+2\s+1\s+1\s+1\s+3\s+\d+ m?s/);
      await tab.go("topics/outbox");
      await tab.front.getByRole("link", { name: "mail", exact: true }).click();
      await tab.sees("gus@example.com");
      expect((await tab.cells("Jobs")).map((cells) => cells.slice(2, 4).join(": "))).toEqual([
        ...numbers(3).map(() => "Dead: An operator"),
        "Retrying: Its next attempt",
        "Waiting: An earlier job with its key, at offset 3",
        "Delayed: Its scheduled time",
        `Locked: The result from ${MARKUP_SHOWN}`,
        "Waiting: A worker",
      ]);
      await tab.page.keyboard.press("j");
      await tab.sees(/Last error\s+550 5.1.1 the mailbox does not exist BOUNCED[^]*"to": "ada@/);
      await expectAccessible(tab);
      await tab.page.getByText("outbox, partition 0, offset 0").click();
      await tab.sees(/Send again[^]*"to": "ada@/);
    });

    it("revives no more jobs than its dry run has shown, and one by itself", async () => {
      await tab.go("queues/mail", { code: "BOUNCED" });
      await tab.press("Revive dead jobs");
      await tab.sees("2 jobs will wait for a worker again");
      await log.producer().send({ topic: "outbox", value: "", headers: { "deliver.at": "soon" } });
      await expect.poll(counts).toMatchObject({ dead: 4 });
      await tab.fill("Error code", "");
      await tab.sees("4 jobs will wait");
      await log.producer().send({ topic: "outbox", value: "", headers: { "deliver.at": "soon" } });
      await tab.press("Revive 4 jobs");
      await tab.sees("Revived 4 jobs");
      await tab.go("queues/mail", { state: "dead" });
      await tab.front.getByRole("link", { name: /^Offset/ }).click();
      await tab.press("Revive");
      await tab.press("Revive");
      await tab.sees("Revived 1 job");
      expect(await counts()).toMatchObject({ dead: 0, waiting: 7 });
    });

    it("cancels a job, pauses and resumes", async () => {
      await tab.page.keyboard.press("Control+k");
      await tab.fill("Topic, queue, group or page", "mail");
      await tab.sees(/mail\s+Queue/);
      await tab.page.keyboard.press("Enter");
      await tab.front.getByRole("link", { name: /^Offset 5/ }).click();
      await tab.press("Cancel job");
      await tab.press("Cancel job");
      await tab.sees("This job is finished");
      for (const [verb, isPaused] of [
        ["Pause", true],
        ["Resume", false],
      ] as const) {
        await tab.press(verb);
        await tab.press(verb);
        await tab.sees(isPaused ? "The end of the pause" : "A worker");
        expect(await log.admin().describeQueue("mail")).toMatchObject({
          isPaused,
          counts: { delayed: 0 },
        });
      }
    });
  });

  it("names the transaction that holds up a topic, aborts it, and passes its records", async () => {
    await log.admin().createTopic({ name: "ledger", partitions: 1 });
    await send("ledger", [{ key: "before", value: "" }]);
    await log.admin().resetOffsets("audit", { topics: ["ledger"], to: "earliest" });
    await using producer = log.producer({
      transactionalId: "month-end",
      transactionTimeoutMs: 600_000,
    });
    const [sent, aborted] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const running = producer.transaction(async (tx) => {
      await Promise.all(numbers(2_000).map(() => tx.send({ topic: "ledger", value: "undone" })));
      sent.resolve();
      await aborted.promise;
    });
    const outcome = running.catch((error: unknown) => error);
    await sent.promise;
    await send("ledger", [{ key: "after", value: "" }]);
    const held =
      "Readers of ledger/0 wait at offset 1 for the transaction of month-end, open since";
    await tab.go("groups/audit");
    await tab.sees(held);
    await tab.sees(/1\s+records behind/);
    await tab.go("topics/ledger");
    await tab.sees(held);
    await tab.sees("1 of 1 record");
    await tab.front.getByRole("link", { name: "month-end" }).click();
    await tab.sees(/Timeout\s+10 min[^]*ledger\s+0/);
    await tab.go("transactions");
    await tab.sees(/month-end\s+Open\s+\d+ \w+\s+10 min\s+1/);
    await expectAccessible(tab);
    await tab.press("Abort");
    await tab.press("Abort");
    await tab.sees("Aborted the transaction of month-end");
    await tab.sees("No transaction is open");
    aborted.resolve();
    expect(await outcome).toMatchObject({ code: "TRANSACTION_ABORTED" });
    await tab.go("topics/ledger");
    await tab.sees("2 of 2 records");
    expect(await shownKeys(2)).toEqual(["after", "before"]);
  });

  it("reads 10,000 records in three codecs from any start, and finds what a replay finds", async () => {
    const records = numbers(10_000).map((n) => ({
      key: `k${n}`,
      partition: n % 3,
      timestamp: START_MS + 1_000 * n,
      value: { n, of: { rest: n % 89 } },
      headers: { side: n % 2 ? "odd" : "even" },
    }));
    await send("many", records.slice(0, 3_000), "gzip");
    await send("many", records.slice(3_000, 6_000), "zstd");
    await send("many", records.slice(6_000));
    const starts = [
      [{}, 9_999, -1],
      [{ from: "offset", at: "1500" }, 4_500, 1],
      [{ from: "time", at: "2026-01-01T00:10Z" }, 600, 1],
      [{ from: "start" }, 0, 1],
    ] as const;
    for (const [parameters, first, step] of starts) {
      await tab.go("topics/many", parameters);
      await expect
        .poll(() => shownKeys(10))
        .toEqual(numbers(10).map((n) => `k${first + step * n}`));
    }
    await tab.go("topics/many");
    await tab.fill("Filter records", "value.of.rest = 7 value.n > 500 header.side:odd");
    await tab.sees("54 found in 10,000 of 10,000 records");
    const wanted = (await stored(log, "many"))
      .filter((each) => each.header("side") === "odd")
      .map((each) => each.json<{ n: number }>().n)
      .filter((n) => n % 89 === 7 && n > 500)
      .sort((a, b) => a - b);
    expect((await tab.saved()).map(({ key }) => key)).toEqual(wanted.map((n) => `k${n}`));
  });

  it("shows values exactly as they are stored", async () => {
    const cases = [
      [
        '{"a":9007199254740993,"b":12345678901234567890,"c":1.10}',
        '"a": 9007199254740993,\n  "b": 12345678901234567890,\n  "c": 1.10',
      ],
      [Uint8Array.of(0xff, 0, 0x41), "000000  ff 00 41"],
      [null, "marks the deletion"],
      ["", "The value is empty"],
    ] as const;
    await send(
      "exact",
      cases.map(([value]) => ({ partition: 0, value })),
    );
    for (const [offset, [, shown]] of cases.entries()) {
      await tab.go("topics/exact", { record: `0-${offset}` });
      await tab.sees(shown);
    }
  });

  it("finds, merges and edits JSON behind a schema id, and counts what it cannot read", async () => {
    const framed = (payload: string) => Buffer.from(`\0\0\0\0\f${payload}`);
    const partition = (partitionOfKey(Buffer.from("p-1"), 3) + 1) % 3;
    const values = ['{"total":5}', '{"status":"failed"}'].map(framed);
    await send("framed", [
      ...values.map((value) => ({ partition, key: "p-1", value })),
      { partition, key: Buffer.of(0, 0, 0, 0, 0, 0, 0, 42), value: framed("\ffailed") },
    ]);
    await tab.go("topics/framed", { record: `${partition}-2` });
    await tab.sees(/hex 00×7 2a\s+#12 hex 0c 66[^]*hex 00 00 00 00 00 00 00 2a/);
    await tab.press("Edit and send");
    expect(await tab.front.locator(":is(input, textarea):disabled").count()).toBe(2);
    await tab.page.keyboard.press("Escape");
    await tab.go("topics/framed/history", { key: "p-1" });
    await tab.sees(/"total": 5,\s+"status": "failed"/);
    await tab.go("topics/framed", { q: "value.status = failed", record: `${partition}-1` });
    await tab.sees(
      /no JSON in 1 record[^]*1 found in 3 of 3[^]*Schema id\s+12[^]*"status": "failed"/,
    );
    await expectAccessible(tab);
    await tab.press("Edit and send");
    const shownPartition = () => tab.front.getByLabel("Partition").inputValue();
    await tab.fill("Key", "p-2");
    await expect.poll(shownPartition).toBe("");
    await tab.fill("Key", "p-1");
    await tab.fill("Value", '{"status":"paid"}');
    await tab.press("Send");
    await tab.sees("1 found in 4 of 4");
    const copy = (await stored(log, "framed")).at(-1)!;
    expect([copy.partition, Buffer.from(copy.value!)]).toEqual([
      partition,
      framed('{"status":"paid"}'),
    ]);
  });

  it("refuses a day that does not exist", async () => {
    await tab.go("topics/exact", { from: "time", at: "2026-02-31" });
    await tab.sees("Write a time as");
  });

  it("keeps what clients wrote as text: on the page, in a file and in a copied command", async () => {
    const record = {
      partition: 0,
      key: MARKUP,
      value: `${MARKUP}\n`,
      headers: { [MARKUP]: MARKUP },
    };
    await send("texts", [record, { ...record, headers: letterHeaders(MARKUP, 0, MARKUP) }]);
    for (const place of ["0-1", "0-0"]) {
      await tab.go("topics/texts", { record: place });
      await expect
        .poll(async () => (await tab.page.innerText(".panel")).split(MARKUP_SHOWN).length - 1)
        .toBe(4);
      expect(await tab.page.locator("main img").count()).toBe(0);
    }
    const parts = { key: MARKUP, value: record.value, headers: [{ key: MARKUP, value: MARKUP }] };
    expect((await tab.saved())[0]).toMatchObject(parts);
    await tab.page.locator(".panel").getByText("As code").click();
    await tab.press("Copy code");
    await tab.page.getByLabel("Copied").waitFor();
    const line = await tab.page.evaluate<string>("navigator.clipboard.readText()");
    expect(line).toMatch(/^[ -~]+$/);
    expect(
      JSON.parse(execFileSync("sh", ["-c", `npx() { cat; }; ${line}`], { encoding: "utf8" })),
    ).toEqual(parts);
  });

  it.runIf(isRequired("browser"))("reads and redrives a compacted topic", async () => {
    const name = "sparse.dlq";
    const config = { "cleanup.policy": "compact", "max.compaction.lag.ms": "1" };
    await log.admin().createTopic({ name, partitions: 1, config });
    await send("sparse", []);
    for (const keys of [["first"], numbers(300).map(() => "x"), ["x", "middle", "x"], ["x"]]) {
      const headers = letterHeaders("sparse", 0, "no");
      await send(
        name,
        keys.map((key) => ({ key, value: "v", headers })),
      );
    }
    await eventually("three are left", async () => (await stored(log, name)).length === 3);
    await tab.go(`topics/${name}`);
    await expect.poll(() => shownKeys(9)).toEqual(["x", "middle", "first"]);
    await tab.sees("3 of 3 records");
    await tab.go(`topics/${name}`, { from: "offset", at: "5" });
    await expect.poll(() => shownKeys(9)).toEqual(["middle", "x"]);
    await tab.go(`topics/${name}/compaction`);
    await tab.sees(/Partition 0\s+305/);
    await expectAccessible(tab);
    await log.admin().resetOffsets(`${name}.redrive`, { to: "earliest", topics: [name] });
    await tab.go(`dead-letters/${name}`);
    await tab.press("Send all back");
    await tab.sees(`strata dlq redrive ${name} --new-timestamp`);
    await tab.press("Send back");
    await tab.sees("No dead letters are waiting");
    expect(await stored(log, "sparse")).toHaveLength(3);
  });

  it("follows a burst, counts during a pause, and misses nothing when its own broker dies", async () => {
    const burst = (length: number, first: number) =>
      send(
        "live",
        numbers(length, first).map((n) => ({ key: `${n}`, value: "" })),
      );
    await burst(1, 0);
    await tab.go("topics/live", { live: "on" });
    await tab.sees("1 of 1 record");
    await burst(500, 1);
    await tab.sees("501 of 501 records");
    await tab.press("Pause");
    await burst(9, 501);
    await tab.sees(/501 of 510 records\s+9 new while paused/);
    await tab.press("Pause");
    await cluster.killBroker(1);
    const offered = await tab.page.getByText("Continue on broker 2").getAttribute("href");
    expect(offered).toBe(`${cluster.consoleUrls[0]}#/topics/live?live=on`);
    await burst(90, 510);
    await cluster.startBroker(1);
    await tab.sees("600 of 600 records");
    expect((await tab.saved()).map(({ key }) => Number(key)).sort((a, b) => a - b)).toEqual(
      numbers(600),
    );
  });

  it("maps the leaders, the elections after a kill, and a partition without a leader", async () => {
    await log.admin().createTopic({ name: "mapped", partitions: 12 });
    await log.admin().createTopic({ name: "single", partitions: 3, replicationFactor: 1 });
    await log.admin().createQueue({ name: "single" });
    await send(
      "single",
      numbers(3).map((partition) => ({ partition, key: "k", value: "v" })),
    );
    const cells = (topic: string, end: string) =>
      tab.page.locator(`[title^="${topic} "][title$="${end}"]`).allInnerTexts();
    const differences = async () => {
      const { partitions } = await log.admin().describeTopic("mapped");
      const shown = await Promise.all([1, 2, 3].map((id) => cells("mapped", `${id}: Leader`)));
      return partitions.filter(
        ({ partition, leader = 0 }) => !shown[leader - 1]?.includes(`${partition}`),
      );
    };
    await tab.go("");
    await expect.poll(differences).toEqual([]);
    const single = await log.admin().describeTopic("single");
    const lost = single.partitions.find(({ replicas }) => replicas[0] === 2)?.partition;
    await cluster.killBroker(2);
    await tab.sees(/Broker [13] was elected[^]*Broker 2 stopped responding/);
    await tab.sees(/1 broker down\s+1 partition without a leader/);
    await expect.poll(differences).toEqual([]);
    expect(await cells("mapped", "2: Down")).toHaveLength(12);
    await tab.go("", { q: "single" });
    await tab.sees("1 broker down");
    await expectAccessible(tab);
    await tab.go("topics/single");
    await tab.sees(`Records of partition ${lost} are missing here: it has no leader`);
    await tab.go("queues/single/partitions");
    await tab.sees(new RegExp(`counts leave out partition ${lost}: it has no leader[^]*≥ 2`));
    await tab.go("topics/single/history", { key: "k" });
    await tab.sees("2 found in 2 of 2 records");
    await cluster.startBroker(2);
    await tab.sees(new RegExp(`Partition ${lost} responded late[^]*3 found in 3 of 3 records`));
  });
});
