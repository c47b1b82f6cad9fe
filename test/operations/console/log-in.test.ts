import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import {
  type EnforcedCluster,
  grants,
  PASSWORD,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";
import { isRequired } from "../../kit/skips.ts";
import {
  canMakeCertificates,
  makeCertificates,
  makeUserCertificate,
  tlsSettings,
} from "../../kit/clusters/certificates.ts";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab, canUseBrowser } from "../../kit/browser/console-tab.ts";
import { DECLINED_ORDER, seedShop } from "../../kit/loads/sample-shop.ts";
import { expectAccessible } from "./accessibility.ts";
import { strataConsole } from "./strata-console.ts";

let rig: EnforcedCluster;
let browser: Browser;
let url: string;

async function logIn(tab: ConsoleTab, user: string, password = PASSWORD): Promise<void> {
  await tab.fill("User", user);
  await tab.fill("Password", password);
  await tab.press("Log in");
}

async function logInByToken(tab: ConsoleTab, token: string): Promise<void> {
  await tab.press("Token");
  await tab.fill("Token", token);
  await tab.press("Log in");
}

const account = (tab: ConsoleTab, user: string) => tab.page.getByTitle(`Logged in as ${user}`);

describe.skipIf(!canUseBrowser())("the console in mode enforce", () => {
  beforeAll(async () => {
    [rig, browser] = await Promise.all([startEnforced(), launchChromium()]);
    url = rig.cluster.consoleUrls[0]!;
    await seedShop(rig.root);
  });
  afterAll(async () => {
    await browser.close();
    await rig.stop();
  });

  it("logs in by a password that it never sends, and shows a narrow user's pages without a refusal", async () => {
    const rights = grants(
      "read topic orders*",
      "describe topic payments",
      "describe group shipping",
      "read group shipping-*",
    );
    for (const topic of ["orders", "payments"])
      await rig.root.admin().createQueue({ name: `shipping-${topic}`, topic, from: "earliest" });
    await rig.access.createUser({ name: "support", password: PASSWORD, grants: rights });
    await using tab = await ConsoleTab.open(browser, url);
    const sent: string[] = [];
    tab.page.on("request", (request) => sent.push(`${request.url()} ${request.postData()}`));
    await logIn(tab, "stranger");
    await tab.sees(/user name or password is wrong/);
    await expectAccessible(tab);
    await logIn(tab, "support");
    await tab.sees(/orders\s+12\s+2,400/);
    await tab.sees("Group shipping has no members and is 960 records behind");
    expect(await tab.page.title()).toBe(`${new URL(url).host} · Topics · Stratalog`);
    for (const [path, text] of [
      ["topics/orders", "of 2,400 records"],
      ["groups/shipping", "orders/11"],
      ["groups/billing", "lacks describe on group billing"],
      ["dead-letters/orders.dlq", DECLINED_ORDER],
      ["queues", /shipping-payments\s+payments\s+599/],
      ["queues/shipping-orders", "A worker"],
      ["queues/shipping-payments", "lacks read on topic payments"],
      ["queues/shipping-payments/activity", "Jobs done"],
      ["queues/shipping-payments/schedules", "No schedules"],
      ["queues/billing", "lacks describe on group billing"],
      ["settings", "lacks describe on the cluster"],
      ["topics/payments", "lacks read on topic payments"],
    ] as const) {
      await tab.go(path);
      await tab.sees(text);
    }
    expect(await tab.page.getByTitle("Needs write on topic payments").isDisabled()).toBe(true);
    const { refusals } = await rig.access.describeActivity();
    expect(refusals.filter(({ user }) => user === "support")).toEqual([]);
    expect(sent.join()).not.toContain("battery");
    expect(await tab.page.context().cookies()).toEqual([]);
    await account(tab, "support").click();
    await tab.sees("read on topic orders*");
    await tab.press("Log out");
    await tab.sees("to the cluster at");
    expect(await tab.page.evaluate("sessionStorage.length")).toBe(0);
  });

  it.each([
    ["newcomer", []],
    ["monitor", ["describe cluster"]],
    ["group-watcher", ["describe group *"]],
    ["topic-reader", ["read topic *"]],
  ])("shows the first page to the user %s without an error or a refusal", async (name, rights) => {
    await rig.access.createUser({ name, password: PASSWORD, grants: grants(...rights) });
    await using tab = await ConsoleTab.open(browser, url);
    await logIn(tab, name);
    await tab.sees("among those that you have permission to see");
    expect(await tab.page.getByRole("alert").count()).toBe(0);
    const { refusals } = await rig.access.describeActivity();
    expect(refusals.filter(({ user }) => user === name)).toEqual([]);
  });

  it("says that a group has topics which the user may not see, and plans no reset that would be refused", async () => {
    const admin = rig.root.admin();
    await admin.createTopic({ name: "calm", partitions: 1 });
    const offsets = ["calm", "payments"].map((topic) => ({ topic, partition: 0, offset: 0 }));
    await admin.commitOffsets("audit", offsets);
    const rights = grants("read group audit", "describe topic calm");
    await rig.access.createUser({ name: "on-call", password: PASSWORD, grants: rights });
    await using tab = await ConsoleTab.open(browser, `${url}#/groups`);
    await logIn(tab, "on-call");
    await tab.sees(/audit\s+No members\s+calm\s+0\s+≥ 0/);
    await tab.go("groups/audit");
    await tab.sees("Their lag is not included");
    expect(await tab.front.innerText()).not.toMatch(/Caught up|payments/);
    await tab.press("Reset offsets");
    await tab.sees("Their offsets stay as they are");
    await tab.sees(/this reset needs read on topic calm/i);
    expect(await tab.page.getByRole("button", { name: "Store these offsets" }).isDisabled()).toBe(
      true,
    );
  });

  it("ends a live view with its token, and returns to it after the next login", async () => {
    const { token, id } = await rig.access.createToken({ user: "adm" });
    const live = `${url}#/topics/payments?live=on`;
    // A token in a link does not log in.
    await using tab = await ConsoleTab.open(browser, `${live}&token=${token}`);
    await logInByToken(tab, "nonsense");
    await tab.sees("token is not valid");
    await logInByToken(tab, token);
    await tab.sees("of 599 records");
    await rig.access.revokeToken(id);
    await tab.sees("Your session has ended");
    await logIn(tab, "adm");
    await tab.sees("of 599 records");
    expect(tab.page.url()).toBe(live);
  });

  describe.runIf(isRequired("browser"))("in rarer cases", () => {
    it("ends a live view with the right to read", async () => {
      const log = await rig.user("feed", "read topic feed", "write topic feed");
      await using tab = await ConsoleTab.open(browser, `${url}#/topics/feed?live=on`);
      await logIn(tab, "feed");
      await tab.sees("This topic is empty");
      await rig.access.revoke("feed", grants("read topic feed"));
      await log.producer().send({ topic: "feed", value: "late" });
      await tab.sees("lacks read on topic feed");
      await expectAccessible(tab);
    });

    it("sends dead letters back with the rights that the manual names", async () => {
      await rig.user(
        "clerk",
        "read topic orders.dlq",
        "read group orders.dlq.redrive",
        "write topic orders",
        "describe group *",
      );
      const admin = rig.root.admin();
      await admin.deleteGroup("shipping");
      for (const { name } of await admin.listQueues({ topic: "orders" }))
        await admin.deleteQueue(name);
      await using tab = await ConsoleTab.open(browser, `${url}#/dead-letters/orders.dlq`);
      await logIn(tab, "clerk");
      await tab.press("Send all back");
      await tab.press("Send back");
      await tab.sees("None waiting");
    });

    it("offers a login in mode report", async () => {
      await rig.access.setMode("report");
      onTestFinished(() => rig.access.setMode("enforce"));
      await using tab = await ConsoleTab.open(browser, url);
      await tab.sees("Healthy");
      await tab.page.getByTitle("Log in").click();
      await logIn(tab, "adm");
      await account(tab, "adm").click();
      await tab.sees("mode report");
      await expectAccessible(tab);
    });

    it("says what to do without Web Crypto", async () => {
      await using tab = await ConsoleTab.open(browser, url);
      await tab.page.addInitScript(
        'Object.defineProperty(window, "isSecureContext", { value: false })',
      );
      await tab.page.reload();
      await tab.sees("Enable TLS on this port");
      await expectAccessible(tab);
    });

    it("has the login of `strata console` once it has the key", async () => {
      const { token, id } = await rig.access.createToken({ user: "adm" });
      const printed = await strataConsole(rig.cluster.addresses, { STRATALOG_TOKEN: token });
      await using tab = await ConsoleTab.open(browser, new URL(printed).origin);
      await tab.sees("Open the full URL");
      await tab.page.goto(printed);
      await account(tab, "adm").waitFor();
      expect(tab.page.url()).not.toContain("token");
      await tab.go("topics/payments", { live: "on" });
      await tab.sees("of 599 records");
      await rig.access.revokeToken(id);
      await tab.sees("Back to the terminal");
    });

    it.skipIf(!canMakeCertificates("the console with a certificate"))(
      "logs in by certificate",
      async () => {
        const folder = mkdtempSync(join(tmpdir(), "stratalog-console-tls-"));
        onTestFinished(() => rmSync(folder, { recursive: true }));
        makeCertificates(folder);
        makeUserCertificate(folder, "adm");
        const own = await startEnforced({ settings: tlsSettings("http", folder, "optional") });
        onTestFinished(() => own.stop());
        const { origin } = new URL(own.cluster.consoleUrls[0]!.replace("http:", "https:"));
        await using without = await ConsoleTab.open(browser, origin, { ignoreHTTPSErrors: true });
        await without.sees("to the cluster at");
        const files = {
          certPath: join(folder, "user-adm.crt"),
          keyPath: join(folder, "user-adm.key"),
        };
        await using tab = await ConsoleTab.open(browser, origin, {
          ignoreHTTPSErrors: true,
          clientCertificates: [{ origin, ...files }],
        });
        await account(tab, "adm").click();
        await tab.sees("By certificate");
      },
    );
  });
});
