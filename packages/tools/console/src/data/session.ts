import { type Grant, GrantIndex, NEEDS, type Operation } from "@stratalog/access";
import { CodedError } from "@stratalog/base";
import type { DescribeAccessResponse } from "@stratalog/protocol";
import { Observable } from "../browser/observable.ts";
import { storeToken } from "../browser/stored-token.ts";
import { callApi } from "./api.ts";

/** Who uses this tab. */
export interface Viewer extends DescribeAccessResponse {
  /** Undefined outside mode `enforce`, where everything is allowed. */
  readonly rights?: { readonly grants: readonly Grant[]; readonly index: GrantIndex };
}

export interface TabSession {
  readonly stage: "starting" | "pages" | "log-in";
  /** Undefined while the cluster cannot say, as before it has formed. */
  readonly viewer?: Viewer;
  /** Why a login is needed; undefined when the user asked for it. */
  readonly refusal?: CodedError;
}

/** An operation and the topic or group that it acts on; without a name, on at least one. */
export type RequiredPermission = readonly [operation: Operation, name?: string];

export const session = new Observable<TabSession>({ stage: "starting" });
let isRefreshing = false;

/** Asks who the viewer is now, and with which rights. Never rejects. */
export async function refreshSession(): Promise<void> {
  if (isRefreshing || session.value.stage === "log-in") return;
  isRefreshing = true;
  try {
    update({ viewer: await loadViewer() });
  } catch (error) {
    const refusal = CodedError.from(error);
    // The pages meet any other error too, and report it.
    if (refusal.code === "AUTHENTICATION_FAILED") {
      storeToken(undefined);
      update({ stage: "log-in", refusal });
    }
  }
  isRefreshing = false;
  if (session.value.stage === "starting") update({ stage: "pages" });
}

export function showLogIn(): void {
  update({ stage: "log-in" });
}

/**
 * Whether the brokers would allow something. Pages ask first, because every refused call is
 * audited. The decision stays with the brokers.
 */
export function may(...[operation, name]: RequiredPermission): boolean {
  const index = session.value.viewer?.rights?.index;
  const { right, resource } = NEEDS[operation];
  if (index === undefined || right === undefined) return true;
  return name === undefined
    ? index.allowsAny(right, resource)
    : index.allows(right, resource, name);
}

/** A required permission in words, such as "read on topic orders". */
export function rightText(...[operation, name]: RequiredPermission): string {
  const { right, resource } = NEEDS[operation];
  if (resource === "cluster") return `${right} on the cluster`;
  return name === undefined ? `${right} on a ${resource}` : `${right} on ${resource} ${name}`;
}

async function loadViewer(): Promise<Viewer> {
  const viewer = await callApi("describeAccess", {});
  if (viewer.mode !== "enforce") return viewer;
  const { user } = await callApi("describeUser", {});
  // The controller has checked each grant.
  const grants = (user?.grants ?? []) as readonly Grant[];
  return { ...viewer, rights: { grants, index: new GrantIndex(grants) } };
}

function update(change: Partial<TabSession>): void {
  session.set({ ...session.value, ...change });
}
