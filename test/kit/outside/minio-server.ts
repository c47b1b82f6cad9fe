// A second real S3 server, on loopback alone. It has a KMS key, so it can encrypt objects.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freePorts } from "../clusters/free-ports.ts";
import { condaProgram } from "./conda-program.ts";
import { isRequired, type Requirement } from "../skips.ts";
import { eventually } from "../waits/eventually.ts";

const MINIO = condaProgram("minio", "minio");
const [KEY_ID, SECRET] = ["test-key-id", "test-secret-key"];
export const KMS_KEY = "test-kms-key";

export const NEEDS_MINIO: Requirement = {
  need: "minio",
  isMet: isRequired("minio") && MINIO !== undefined,
  name: "the contract of object stores on MinIO",
  reason: "`npm run test:all -- minio` installs MinIO and runs it",
};

/** Starts MinIO with one bucket, and keeps its files in `directory`. */
export async function startMinio(directory: string) {
  const [port] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const keysFile = join(directory, "keys");
  await mkdir(join(directory, "data", "stratalog"), { recursive: true });
  await writeFile(keysFile, `AWS_ACCESS_KEY_ID=${KEY_ID}\nAWS_SECRET_ACCESS_KEY=${SECRET}\n`);
  const child = spawn(MINIO ?? "minio", ["server", "--quiet", "--address", address, "data"], {
    cwd: directory,
    env: {
      HOME: directory,
      MINIO_ROOT_USER: KEY_ID,
      MINIO_ROOT_PASSWORD: SECRET,
      MINIO_KMS_SECRET_KEY: `${KMS_KEY}:${Buffer.alloc(32).toString("base64")}`,
      // Without these, it would open a second port and look for a newer release.
      MINIO_BROWSER: "off",
      MINIO_UPDATE: "off",
    },
    stdio: ["ignore", "ignore", "inherit"],
  });
  const exited = once(child, "exit");
  const stop = async (): Promise<void> => {
    child.kill("SIGKILL");
    await exited;
  };
  const isReady = () =>
    fetch(`http://${address}/minio/health/cluster`).then(
      ({ ok }) => ok,
      () => false,
    );
  try {
    await eventually("MinIO is ready", isReady);
  } catch (error) {
    await stop();
    throw error;
  }
  const settings = (prefix = "archive"): Record<string, string> => ({
    "remote.storage.url": `s3://stratalog/${prefix}`,
    "remote.storage.endpoint": `http://${address}`,
    "remote.storage.keys.file": keysFile,
  });
  return { settings, stop };
}
