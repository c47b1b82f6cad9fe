// The guide's Worker in workerd, on a cluster with access control, and its page behind nginx.
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { silentLogger } from "@stratalog/base";
import { startHttpGateway } from "@stratalog/http-api";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { chromiumPath, launchChromium } from "../../kit/browser/chromium.ts";
import { grants, readAll, startEnforced } from "../../kit/clusters/enforced-cluster.ts";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { condaProgram } from "../../kit/outside/conda-program.ts";
import { codeOf, commandsOf } from "../../kit/repository/told-commands.ts";
import { canRun } from "../../kit/skips.ts";
import { RunningProgram } from "../../kit/strata/strata-process.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { GUIDE, startCommand } from "./guide-shell.ts";
import { bundleWorker, hasWorkerd, startWorker } from "./workerd.ts";

const nginx = condaProgram("nginx", "nginx");
const name = "the Worker's page in a browser behind nginx";
const hasPage =
  hasWorkerd &&
  canRun({ need: "browser", isMet: !!chromiumPath, name, reason: "there is no Chromium" }) &&
  canRun({ need: "proxies", isMet: !!nginx, name, reason: "there is no `nginx` on the PATH" });

/** Everything but the browser and nginx, set up by the guide's commands. */
async function startShop(stops: (() => unknown)[]) {
  const cwd = mkdtempSync(join(tmpdir(), "stratalog-worker-"));
  stops.push(() => rmSync(cwd, { recursive: true }));
  const enforced = await startEnforced();
  stops.push(() => enforced.stop());
  const { cluster, access, root } = enforced;
  const rights = grants("read topic orders", "write topic orders", "write topic mail");
  await access.createUser({ name: "shop", grants: rights });
  const tokenOf = async (user: string) => (await access.createToken({ user })).token;
  const brokers = cluster.addresses;
  const env = { STRATALOG_BROKERS: brokers.join(","), STRATALOG_TOKEN: await tokenOf("adm") };
  const [makeSecret = "", work = ""] = codeOf(GUIDE, "console").join("").split("\n");
  for (const command of [...commandsOf(GUIDE).slice(0, 2), makeSecret]) {
    expect(await startCommand(command, { cwd, env }).finished).toMatchObject({ code: 0 });
  }

  const [gatewayPort = 0, port = 0, mailPort = 0] = await freePorts(3);
  const mails: { id: unknown; to: string }[] = [];
  // The first request fails, so that its job is retried.
  const provider = createServer((request, response) => {
    const id = request.headers["idempotency-key"];
    void json(request).then((mail) =>
      response.writeHead(mails.push({ id, ...(mail as { to: string }) }) === 1 ? 500 : 200).end(),
    );
  });
  await once(provider.listen(mailPort, "127.0.0.1"), "listening");
  stops.push(() => provider.close());

  const url = `http://127.0.0.1:${port}`;
  const variables = {
    STRATALOG_URL: `http://127.0.0.1:${gatewayPort}`,
    STRATALOG_TOKEN: await tokenOf("shop"),
    SHOP_SECRET: "open sesame",
    JOB_SECRET: readFileSync(join(cwd, "secret.txt"), "utf8").trim(),
    MAIL_URL: `http://127.0.0.1:${mailPort}`,
  };
  const script = await bundleWorker("examples/worker/worker.ts");
  const where = { cluster: { brokers }, host: "127.0.0.1", port: gatewayPort };
  const gateway = await restartable(stops, async () => {
    const started = await startHttpGateway({ ...where, logger: silentLogger });
    return () => started.stop();
  });
  const sessions = { s1: "c-1", s2: "c-2" };
  const worker = await restartable(stops, () => startWorker({ script, port, variables, sessions }));
  const pusher = startCommand(work.replace("https://shop.example.com", url), { cwd, env });
  stops.push(() => pusher.child.kill("SIGKILL") && pusher.finished);
  return {
    cwd,
    url,
    root,
    mails,
    variables,
    gateway,
    worker,
    orders: root.stream<{ type: string; order: string }>({ topic: "orders" }),
  };
}

async function restartable(stops: (() => unknown)[], start: () => Promise<() => Promise<void>>) {
  let stop: (() => Promise<void>) | undefined = await start();
  const service = {
    start: async () => void (stop = await start()),
    stop: () => stop?.().finally(() => (stop = undefined)),
  };
  stops.push(service.stop);
  return service;
}

/** An nginx with its defaults, which buffer responses. */
async function startNginx(cwd: string, target: string): Promise<string> {
  const [port] = await freePorts(1);
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  const config = `daemon off; master_process off; pid nginx.pid;
    ${process.getuid?.() === 0 ? "user root;" : ""}
    events {}
    http {
      access_log off; ${paths.map((kind) => `${kind}_temp_path ${kind};`).join(" ")}
      server { listen 127.0.0.1:${port}; location / { proxy_pass ${target}; } }
    }`;
  writeFileSync(join(cwd, "nginx.conf"), config);
  const proxy = new RunningProgram(nginx!, ["-p", cwd, "-c", "nginx.conf", "-e", "stderr"]);
  onTestFinished(async () => {
    if (proxy.child.kill("SIGKILL")) await proxy.finished;
  });
  const url = `http://127.0.0.1:${port}`;
  const answers = () => fetch(url).then(Boolean, () => false);
  await eventually(() => `nginx listens: ${proxy.stderr}`, answers);
  return url;
}

describe.skipIf(!hasWorkerd)("the guide's Worker", () => {
  const stops: (() => unknown)[] = [];
  let shop: Awaited<ReturnType<typeof startShop>>;
  beforeAll(async () => void (shop = await startShop(stops)));
  afterAll(async () => {
    for (const stop of stops.toReversed()) await stop();
  });

  const post = (path: string, headers: Record<string, string>, body: unknown) =>
    fetch(shop.url + path, { method: "POST", headers, body: JSON.stringify(body) });
  const orderOf = (customer: string, number: string) => {
    return { customer, number, email: `${customer}@example.com` };
  };
  /** Like a shop, it repeats an order that gets a 503. */
  const order = (customer: string, number: string) =>
    eventually(`${number} is stored`, async () => {
      const headers = { authorization: "Bearer open sesame", "idempotency-key": number };
      const { status } = await post("/orders", headers, orderOf(customer, number));
      expect([200, 503]).toContain(status);
      return status === 200;
    });
  const linesOf = async (customer: string) =>
    (await shop.orders.read(customer)).events.map((event) => `${event.order} was ${event.type}`);

  it("stores a repeated order once, and mails it through a verified job", async () => {
    await order("c-0", "o-0");
    await order("c-0", "o-0");
    await expect.poll(() => linesOf("c-0")).toEqual(["o-0 was placed", "o-0 was mailed"]);
    expect(await readAll(shop.root.replay({ topic: "mail" }))).toHaveLength(1);
    expect(shop.mails[0]).toMatchObject({ id: expect.any(String), to: "c-0@example.com" });
    expect(shop.mails[1]).toEqual(shop.mails[0]);
  });

  it("refuses a wrong signature, a wrong secret, a bad order and a missing session", async () => {
    const forged = {
      "webhook-id": "forged",
      "webhook-timestamp": `${Math.floor(Date.now() / 1000)}`,
      "webhook-signature": `v1,${btoa("x".repeat(32))}`,
    };
    const wrong = { authorization: "Bearer wrong", "idempotency-key": "x" };
    const answers = [
      await post("/jobs/mail", forged, orderOf("c-9", "x")),
      await post("/orders", wrong, orderOf("c-9", "x")),
      await post("/orders", { ...wrong, authorization: "Bearer open sesame" }, { customer: "c-9" }),
      await fetch(`${shop.url}/events`, { headers: { cookie: "session=unknown" } }),
    ];
    expect(answers.map(({ status }) => status)).toEqual([401, 401, 400, 401]);
    expect(await linesOf("c-9")).toEqual([]);
  });

  it("tells the page of a cursor that is unusable", async () => {
    await shop.root.admin().createTopic({ name: "other" });
    const cursor = await shop.root.replay({ topic: "other" }).start();
    const headers = { cookie: "session=s2", "last-event-id": cursor };
    const answer = await fetch(`${shop.url}/events`, { headers });
    expect(await answer.text()).toMatch(/^event: problem\ndata: .*"status":410/m);
  });

  it("has a client that also follows a topic in workerd", async () => {
    const script = await bundleWorker("test/features/http/following-worker.ts");
    const [port = 0] = await freePorts(1);
    onTestFinished(await startWorker({ script, port, variables: shop.variables, sessions: {} }));
    expect(await (await fetch(`http://127.0.0.1:${port}`)).text()).toBe("é");
  });

  it.skipIf(!hasPage)("shows each event once and in order, through restarts", async () => {
    const url = await startNginx(shop.cwd, shop.url);
    const browser = await launchChromium();
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    await page.context().addCookies([{ name: "session", value: "s1", url }]);
    const statuses: number[] = [];
    page.on("response", (each) => each.url().includes("/events") && statuses.push(each.status()));
    const shown = () => page.locator("li").allTextContents();
    const showsAll = async (count: number) => {
      await expect.poll(async () => (await shown()).length).toBeGreaterThanOrEqual(count);
      expect(await shown()).toEqual(await linesOf("c-1"));
      await expect.poll(() => page.textContent("#state")).toBe("Live");
    };
    const missed = (number: string) =>
      shop.orders.append("c-1", [{ type: "placed", order: number }]);

    await order("c-1", "o-1");
    await page.goto(url, { timeout: 0 });
    await showsAll(2);
    await order("c-2", "of another customer");
    await order("c-1", "<b>o-2</b>");
    await showsAll(4);

    await shop.gateway.stop();
    statuses.length = 0;
    await missed("o-3");
    await eventually("the page reconnects in the outage", () => statuses.length > 0);
    const ordering = order("c-1", "o-4");
    await shop.gateway.start();
    await ordering;
    await showsAll(7);
    expect(new Set(statuses)).toEqual(new Set([200]));

    await shop.worker.stop();
    await missed("o-5");
    await eventually("nginx answers the page with 502", () => statuses.includes(502));
    await shop.worker.start();
    await order("c-1", "o-6");
    await showsAll(10);
    expect(await shown()).toHaveLength(10);
  });
});
