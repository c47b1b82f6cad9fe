import { spawn } from "node:child_process";
import { once } from "node:events";
import { DEADLINES } from "@stratalog/base/testing";
import { vi } from "vitest";

/** Starts the Karapace that `python` has, on loopback, with its schemas in a topic of `broker`. */
export async function startKarapace(
  python: string,
  broker: string,
  port: number,
): Promise<AsyncDisposable> {
  const child = spawn(python, ["-m", "karapace"], {
    stdio: ["ignore", "inherit", "inherit"],
    env: {
      KARAPACE_KARAPACE_REGISTRY: "true",
      KARAPACE_BOOTSTRAP_URI: broker,
      KARAPACE_HOST: "127.0.0.1",
      KARAPACE_ADVERTISED_HOSTNAME: "127.0.0.1",
      KARAPACE_REGISTRY_HOST: "127.0.0.1",
      KARAPACE_PORT: `${port}`,
      KARAPACE_REGISTRY_PORT: `${port}`,
      KARAPACE_LOG_LEVEL: "ERROR",
    },
  });
  const exited = once(child, "exit");
  const stop = async (): Promise<void> => {
    child.kill("SIGKILL");
    await exited;
  };
  try {
    // It takes writes only once it has elected itself.
    const first = () => register(`http://127.0.0.1:${port}`, "ready", { schema: '"int"' });
    await vi.waitFor(first, { timeout: DEADLINES.waitMs, interval: 500 });
  } catch (error) {
    await stop();
    throw error;
  }
  return { [Symbol.asyncDispose]: stop };
}

/** Registers a schema, and gives its id. */
export async function register(url: string, subject: string, body: object): Promise<number> {
  const response = await fetch(`${url}/subjects/${subject}/versions`, {
    method: "POST",
    headers: { "content-type": "application/vnd.schemaregistry.v1+json" },
    body: JSON.stringify(body),
  });
  if (!response.ok) throw new Error(`${subject}: ${await response.text()}`);
  return ((await response.json()) as { id: number }).id;
}
