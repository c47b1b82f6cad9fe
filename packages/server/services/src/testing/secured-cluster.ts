import type { AccessChange, AccessMode, Grant, UserChange } from "@stratalog/access";
import type { Principal } from "../access/principal.ts";
import type { FakeCluster } from "./fake-cluster.ts";

/** Changes the access of a fake cluster directly at its controller. */
export class SecuredCluster {
  readonly #cluster: FakeCluster;

  private constructor(cluster: FakeCluster) {
    this.#cluster = cluster;
  }

  /** Gives the cluster the administrator "admin" and a mode. */
  static async of(cluster: FakeCluster, mode: AccessMode = "enforce"): Promise<SecuredCluster> {
    const secured = new SecuredCluster(cluster);
    await secured.change({ type: "init", name: "admin", verifiers: [], mode });
    return secured;
  }

  async change(change: AccessChange): Promise<void> {
    await this.#cluster.submit({ type: "change-access", change });
  }

  /** Creates or changes a user, and returns it as a caller with a certificate. */
  async user(name: string, fields: Partial<UserChange> = {}): Promise<Principal> {
    await this.change({ type: "change-user", name, expected: "any", ...fields });
    return {
      user: name,
      credential: { type: "certificate" },
      peer: "127.0.0.1",
      listener: "client",
    };
  }
}

/** Grants from texts such as "read topic pay*" and "describe cluster". */
export function grantsOf(...texts: readonly string[]): readonly Grant[] {
  return texts.map((text) => {
    const [right, resource, pattern = ""] = text.split(" ");
    return { right, resource, pattern } as Grant;
  });
}
