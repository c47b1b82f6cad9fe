import { silentLogger } from "@stratalog/base";
import { HttpAuthenticator, HttpListener } from "@stratalog/gateways";
import type { Services } from "@stratalog/services";
import { expect, it, onTestFinished } from "vitest";
import { loadBrokerConfig } from "../config/load-broker-config.ts";
import { nodeEnvironment } from "../environment.ts";
import type { Peers } from "../lifecycle/peers.ts";
import { BrokerConsole } from "./broker-console.ts";

it("a console beyond loopback is served while the cluster enforces access", async () => {
  const exposed = ["host=0.0.0.0", "tls.cert.file=c", "tls.key.file=k"].map(
    (flag) => `listeners.http.${flag}`,
  );
  const config = loadBrokerConfig({ flags: ["node.id=1", "data.dir=/data", ...exposed] });
  const environment = {
    ...nodeEnvironment(config, { logger: silentLogger }),
    readConsoleFile: () => Promise.resolve(new Uint8Array()),
  };
  const webConsole = new BrokerConsole(environment, config, new HttpAuthenticator());
  const { pages, site } = webConsole;
  const listener = new HttpListener({
    host: "127.0.0.1",
    port: 0,
    pages,
    site,
    logger: silentLogger,
  });
  const url = `http://127.0.0.1:${await listener.start()}`;
  onTestFinished(() => listener.stop());
  const statuses = [(await fetch(url)).status];
  const access = { mode: "open" };
  const peers = { hub: { calls: { handle: () => {} } } };
  webConsole.open({ metadata: { image: { access } } } as Services, peers as unknown as Peers);
  for (const mode of ["open", "enforce", "report"]) {
    access.mode = mode;
    statuses.push((await fetch(url)).status);
  }
  expect(statuses).toEqual([404, 404, 200, 404]);
});
