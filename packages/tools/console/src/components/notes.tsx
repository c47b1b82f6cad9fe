import type { CodedError } from "@stratalog/base";
import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { browserTimers } from "../browser/browser-time.ts";
import type { Loaded } from "../browser/loading.ts";
import { Observable, useObserved } from "../browser/observable.ts";
import { visible } from "../core/byte-text.ts";

const TOAST_MS = 8_000;

export type Tone = "good" | "warn" | "bad" | "plain";

export function Badge({ tone = "plain", children }: { tone?: Tone; children: ComponentChildren }) {
  return (
    <span class="badge" data-tone={tone}>
      {children}
    </span>
  );
}

export function Callout({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return (
    <div class="callout" data-tone={tone} role={tone === "bad" ? "alert" : undefined}>
      {children}
    </div>
  );
}

/** A message may begin with a name, such as `orders/1`, so it follows a label and keeps its case. */
export function ErrorNote({ error }: { error: CodedError | undefined }) {
  if (error === undefined) return null;
  return (
    <Callout tone="bad">
      <p>
        <b>Error:</b> {visible(error.message)} <code>{error.code}</code>
      </p>
    </Callout>
  );
}

/** The error of a load, or that it is under way. The shell reports a lost server for all of them. */
export function LoadNote({ of: { data, error } }: { of: Loaded<unknown> }) {
  if (error !== undefined && error.details["isUnreached"] !== true)
    return <ErrorNote error={error} />;
  return data === undefined ? (
    <p class="loading" aria-busy="true">
      Loading…
    </p>
  ) : null;
}

/** Stands where there is nothing yet, and says what to do. */
export function EmptyState({ title, children }: { title: string; children?: ComponentChildren }) {
  return (
    <div class="empty">
      <h2>{title}</h2>
      {children}
    </div>
  );
}

/** Stands for an empty list whose parts did not all answer, where "none" would be a guess. */
export function UnknownState({ things }: { things: string }) {
  return (
    <div class="card">
      <EmptyState title={`Cannot tell whether there are ${things}`}>
        <p>A part of the cluster is not answering. This page keeps trying.</p>
      </EmptyState>
    </div>
  );
}

/** The size of a list. If a part is missing, it is a lower bound, and says nothing when it is 0. */
export function CountBadge(props: { count: number; text: string; isPartial: boolean }) {
  const { count, text, isPartial } = props;
  if (!isPartial) return <Badge>{text}</Badge>;
  return <Badge tone="warn">{count === 0 ? "Unknown" : `At least ${text}`}</Badge>;
}

const toast = new Observable<ComponentChildren>(null);

/** Confirms an action for a few seconds. */
export function showToast(content: ComponentChildren): void {
  toast.set(content);
}

export function ToastHost() {
  const content = useObserved(toast);
  useEffect(() => {
    const timer = browserTimers.after(TOAST_MS, () => toast.set(null));
    return () => timer.cancel();
  }, [content]);
  return <div role="status">{content && <p class="toast">{content}</p>}</div>;
}
