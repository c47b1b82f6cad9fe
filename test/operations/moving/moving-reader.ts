import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type ConnectOptions, connect } from "@stratalog/client";
import { expect, onTestFinished } from "vitest";
import { blocksUnder, ProductionReader } from "../../kit/compose/production-reader.ts";
import { standInHosts } from "../../kit/compose/stand-in-hosts.ts";
import type { FakeS3 } from "../../kit/faults/fake-s3.ts";
import { type RunningApplication, TOPICS } from "../../kit/loads/running-application.ts";
import { STRATA } from "../../kit/strata/strata-program.ts";
import { eventually } from "../../kit/waits/eventually.ts";

export const PAGE = "docs/operations/moving-a-cluster.md";
const HOST_NUMBERS = [1, 2, 3, 4, 5, 6];
const STAND_IN_IMAGE = "stratalog:0.9-stand-in";

/** The loopback address that stands for the host `log-NUMBER`. The page's ports are free on it. */
export function host(number: number): string {
  return `127.79.${process.pid % 256}.${number}`;
}

export function addressesOf(...hostNumbers: readonly number[]): string[] {
  return hostNumbers.map((number) => `${host(number)}:9095`);
}

/** Someone who follows "Moving a cluster". Everything that they start ends with the test. */
export class MovingReader extends ProductionReader {
  /** Without an image, a stand-in for `docker` runs the brokers as processes. */
  constructor(image?: string) {
    const name = `moving-${process.pid}`;
    super(name, image ?? STAND_IN_IMAGE, [
      [/\blog-(\d)/g, host(0).replace(/0$/, "$1")],
      [/\bproduction(?= |-broker)/g, name],
      [/init compose \. --hosts/g, `init compose . --image ${image ?? STAND_IN_IMAGE} --hosts`],
    ]);
    const bin = standInHosts(this.home, HOST_NUMBERS.map(host));
    this.prelude += `\nPATH="${bin}:$PATH"`;
    if (image === undefined) {
      const standIn = join(import.meta.dirname, "stand-in-docker.mjs");
      const script = `#!/bin/sh\nexec "${process.execPath}" "${standIn}" "${STRATA}" "$@"\n`;
      writeFileSync(join(bin, "docker"), script, { mode: 0o755 });
    }
    onTestFinished(async () => {
      const down = (number: number) =>
        this.attempt(`ssh log-${number} 'cd ${name}-broker && docker compose down -v -t 0'`, "/");
      await Promise.all(HOST_NUMBERS.map(down));
      if (image !== undefined) await this.attempt(`docker compose -p ${name} down -v -t 0`, "/");
      this.remove();
    });
  }

  /** Writes a deployment with a backup in `s3`, and starts it. */
  async deploy(options: string, s3: FakeS3, endpoint = s3.endpoint): Promise<void> {
    const backup = `--backup s3://stratalog/backup --backup-endpoint ${endpoint}`;
    const init = `strata init compose production ${options} ${backup} --backup-keys-file ${s3.keysFile}`;
    await this.run(init, this.home);
    await this.run("./cluster.sh start");
  }

  /** The commands under a heading of the page. */
  step(heading: string): string {
    return blocksUnder(heading, PAGE).join("");
  }

  /** How the administrator connects. */
  options(brokers: readonly string[]): ConnectOptions {
    const auth = { user: "admin", password: this.text("secrets/admin.password").trim() };
    return { brokers, tls: { ca: this.text("ca.crt") }, auth };
  }

  /** Follows "Stop the cluster, and copy its data". `edit` adapts its commands to the deployment. */
  async stopAndCopy(application: RunningApplication, edit = (commands: string) => commands) {
    await application.stop();
    await this.run(edit(this.step("1. Stop the cluster")));
    await this.run(edit(this.step("2. Write the files for the new machines")));
    await this.run(edit(this.step("3. Copy the data")));
    await this.run(edit(this.step("4. Start the cluster")));
  }

  /** Checks that the cluster uploads the records that it has now, and that its archive is whole. */
  async expectBackupGoesOn(brokers: readonly string[]): Promise<void> {
    await using log = connect(this.options(brokers));
    const admin = log.admin();
    const topic = TOPICS.records;
    await admin.alterConfig(topic, { set: { "remote.upload.interval.ms": "1000" } });
    await eventually("all records are uploaded", async () => {
      const partitions = await admin.describeTopicArchive(topic);
      return partitions.every(({ pendingBytes }) => pendingBytes === 0);
    });
    const verified = await admin.verifyArchive(topic, { deep: true });
    expect(verified.isIntact).toBe(true);
    expect(verified.objectCount).toBeGreaterThan(0);
    const stores = (await admin.describeArchive()).brokers;
    expect(stores.map(({ isUsable }) => isUsable)).toEqual([true, true, true]);
  }
}
