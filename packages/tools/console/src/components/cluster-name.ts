import { useLayoutEffect } from "preact/hooks";
import { apiSession } from "../data/api.ts";

/** The cluster's name, or else its address. Behind a proxy, only the path may tell two apart. */
export function clusterName(): string {
  return apiSession.clusterName || location.host + location.pathname.replace(/\/$/, "");
}

/** Sets the tab's title. The cluster comes first, because a narrow tab cuts off the end. */
export function useTabTitle(page: string): void {
  const title = `${clusterName()} · ${page} · Stratalog`;
  useLayoutEffect(() => {
    document.title = title;
  }, [title]);
}
