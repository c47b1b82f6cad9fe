import { join } from "node:path";
import type { ClientProcess } from "../scenarios/client-process.ts";
import {
  builtGoClients,
  builtJavaClients,
  pythonWithClients,
} from "../../kit/outside/kafka/installed-clients.ts";

/** The newest client, and the oldest line whose share consumer is no longer a preview. */
const JAVA_VERSIONS = ["4.4.0", "4.2.2"];

/** A program that is a member of a share group, as ../clients/README.md describes it. */
export interface ShareClient {
  readonly name: string;
  readonly command: readonly string[];
}

/** A record that a program got. */
export interface Delivery {
  readonly value: string;
  readonly attempt: number;
  /** Whether the broker confirmed all answers of its poll. */
  readonly isConfirmed: boolean;
}

/** Fetches and builds the programs. */
export async function shareClients(): Promise<readonly ShareClient[]> {
  const java = [...(await builtJavaClients(JAVA_VERSIONS, "ShareClient"))];
  const python = await pythonWithClients();
  return [
    ...java.map(([version, folder]) => {
      const classPath = `${folder}:${join(folder, "*")}`;
      const command = [
        "java",
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-cp",
        classPath,
        "ShareClient",
      ];
      return { name: `java-${version}`, command };
    }),
    { name: "franz", command: [join(await builtGoClients(), "franzshare")] },
    { name: "confluent", command: [python, "test/kafka/clients/python/confluent_share.py"] },
  ];
}

export function deliveriesOf({ lines }: ClientProcess): readonly Delivery[] {
  return lines.map((line) => JSON.parse(line) as Delivery);
}
