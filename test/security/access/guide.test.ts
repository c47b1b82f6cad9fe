// The commands of the pages about access control, run by a shell as they stand.
import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, type Stratalog } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { expect, it, onTestFinished } from "vitest";
import { commandsOf } from "../../kit/repository/told-commands.ts";
import { STRATA } from "../../kit/strata/strata-program.ts";

const COMMITTED = { offsets: [{ topic: "orders", offset: 1n }] };
const PAGES = ["access-control", "quotas", "authentication"].map(
  (name) => `docs/operations/${name}.md`,
);

it("the guide leads from open to enforced", async () => {
  await using cluster = await startTestCluster();
  const [address = ""] = cluster.addresses;
  const cwd = await mkdtemp(join(tmpdir(), "stratalog-access-guide-"));
  onTestFinished(() => rm(cwd, { recursive: true }));
  const env = {
    XDG_CONFIG_HOME: cwd,
    NODE: process.execPath,
    PROGRAM: STRATA,
  };
  const run = async (line: string): Promise<string> => {
    const script = `strata() { "$NODE" "$PROGRAM" "$@"; }; ${line.replace("127.0.0.1:9105", address)}`;
    const [code, text] = await new Promise<[unknown, string]>((resolve) => {
      execFile("/bin/sh", ["-c", script], { cwd, env }, (error, out, err) =>
        resolve([error?.code ?? 0, out + err]),
      );
    });
    expect(code, `${line}\n${text}`).toBe(Number(/# exit code (\d+)/.exec(line)?.[1] ?? 0));
    return text;
  };
  const saved = async (name: string): Promise<string> =>
    (await readFile(join(cwd, name), "utf8")).trim();

  await run(`strata profile add test --brokers ${address}`);
  let terminal = "";
  for (const line of PAGES.flatMap((page) => commandsOf(page))) terminal += await run(line);

  expect(terminal).toContain("billing has read on topic sales* (matches 1 topic: sales)");
  expect(terminal).toMatch(/would refuse:[^]*billing +read on group billing/);
  expect(terminal).toContain("ACCESS_DENIED: user shop lacks read on topic sales");
  expect(terminal).toContain("of 10.0 MiB/s");
  expect(Object.keys(JSON.parse(await saved("admin.json")) as object)).toEqual([
    "name",
    "verifiers",
  ]);
  const visible = terminal + (await saved("stratalog/profiles.json"));
  for (const file of ["ops.password", "shop.password", "billing.token"]) {
    expect(visible).not.toContain(await saved(file));
  }

  expect(JSON.parse(await run("strata access status --json 2>/dev/null"))).toMatchObject({
    refusals: [
      {
        event: "denied",
        user: "shop",
        needs: "read on topic sales",
        right: "read",
        resource: "topic",
        name: "sales",
      },
    ],
  });
  expect(await run("strata access revoke billing --read sales # exit code 3")).toMatch(
    /nothing revoked.*\n {2}still allowed by read on topic sales\*/,
  );
  expect(await run("strata access check shop read sales # exit code 5")).toMatch(/^no: /);

  await runServices(async (user) => {
    const token = (await run(`strata token create ${user} 2>/dev/null`)).trim();
    return connect({ brokers: [address], auth: { token } });
  });
});

/** Each kind of service does its work with only the permissions that the guide has granted it. */
async function runServices(connectAs: (user: string) => Promise<Stratalog>): Promise<void> {
  await using checkout = await connectAs("checkout");
  await checkout.producer().send({ topic: "orders", value: "an order" });
  await checkout.queue({ name: "mail" }).add({ value: "a mail" });

  await using shipping = await connectAs("shipping");
  const failing = shipping.consumer({ group: "shipping", topics: ["orders"], from: "earliest" });
  const shipped = failing.run({
    retry: { attempts: 1 },
    deadLetter: true,
    handler: () => Promise.reject(new Error("no such address")),
  });
  // The offset is committed only after the dead letter has been stored.
  await expect.poll(() => shipping.admin().describeGroup("shipping")).toMatchObject(COMMITTED);
  await failing.close();
  await shipped;

  await using mailer = await connectAs("mailer");
  const mail = mailer.queue({ name: "mail" });
  const sent: unknown[] = [];
  const worker = await mail.work({ handler: (job) => void sent.push(job.text()) });
  await expect.poll(() => sent).toEqual(["a mail"]);
  await worker.close();

  await using invoicing = await connectAs("invoicing");
  const orders = invoicing.consumer({ group: "invoicing", topics: ["orders"], from: "earliest" });
  const invoiced = orders.transform({ handler: ({ value }) => [{ topic: "invoices", value }] });
  await expect.poll(() => invoicing.admin().describeGroup("invoicing")).toMatchObject(COMMITTED);
  await orders.close();
  await invoiced;
  const named = invoicing.producer({ transactionalId: "invoicing-0" });
  await named.transaction((tx) => tx.send({ topic: "invoices", value: "an invoice" }));
}
