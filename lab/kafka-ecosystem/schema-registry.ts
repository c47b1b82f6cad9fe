import { deepStrictEqual, equal } from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { freePorts } from "../../test/kit/clusters/free-ports.ts";
import type { Application, Surroundings } from "./application.ts";
import { restCall } from "./rest-call.ts";

const SUBJECTS_PER_ROUND = 6;
const PAUSE_MS = 150;

function schemaOf(name: string): object {
  return { type: "record", name, fields: [{ name: "id", type: "long" }] };
}

/** Karapace registers schemas, and deletes some for good, which writes tombstones. */
export async function schemaRegistry(around: Surroundings, python: string): Promise<Application> {
  const [port = 0] = await freePorts(1);
  // Karapace always sends statistics somewhere.
  const statistics = createSocket("udp4").bind(0, "127.0.0.1");
  await once(statistics, "listening");
  const path = join(around.directory, "karapace.json");
  const settings = {
    karapace_registry: true,
    bootstrap_uri: around.bootstrap,
    advertised_hostname: "127.0.0.1",
    port,
    registry_port: port,
    statsd_port: statistics.address().port,
    replication_factor: 3,
    log_level: "WARNING",
  };
  await writeFile(path, JSON.stringify(settings));
  const ids = new Map<string, number>();
  let count = 0;
  return {
    stateTopic: "_schemas",
    async start() {
      around.processes.spawn("karapace", [python, "-m", "karapace.karapace_all", path]);
      await restCall(port, "GET /subjects");
    },
    async work() {
      for (let at = 0; at < SUBJECTS_PER_ROUND; at++) {
        const name = `Order${count++}`;
        const body = { schema: JSON.stringify(schemaOf(name)) };
        const answer = await restCall<{ id: number }>(
          port,
          `POST /subjects/${name}/versions`,
          body,
        );
        ids.set(name, answer.id);
        await delay(PAUSE_MS);
      }
      const doomed = `Order${count - 2}`;
      await restCall(port, `DELETE /subjects/${doomed}`);
      await restCall(port, `DELETE /subjects/${doomed}?permanent=true`);
      ids.delete(doomed);
    },
    async verify() {
      const subjects = await restCall<string[]>(port, "GET /subjects");
      deepStrictEqual(new Set(subjects), new Set(ids.keys()));
      equal(new Set(ids.values()).size, ids.size, "an id was given out twice");
      for (const [name, id] of ids) {
        const { schema } = await restCall<{ schema: string }>(port, `GET /schemas/ids/${id}`);
        deepStrictEqual(JSON.parse(schema), schemaOf(name));
      }
      return `${ids.size} schemas under their ids, ${count - ids.size} deleted ones gone`;
    },
    [Symbol.asyncDispose]: () => statistics[Symbol.asyncDispose](),
  };
}
