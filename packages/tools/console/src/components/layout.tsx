import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { useShortcuts } from "../browser/shortcuts.ts";
import type { Trend } from "../core/trend.ts";
import { useTabTitle } from "./cluster-name.ts";
import { Button } from "./controls.tsx";
import { ClientText } from "./texts.tsx";

interface HeadProps {
  title: string;
  parent?: { readonly label: string; readonly link: string };
  /** Stands beside the title. */
  status?: ComponentChildren;
  /** The page's actions. */
  children?: ComponentChildren;
}

export function PageHead({ title, parent, status, children }: HeadProps) {
  useTabTitle(title);
  return (
    <div class="page-head bar">
      {parent && (
        <a class="crumb" href={parent.link}>
          {parent.label}
        </a>
      )}
      <h1>
        <ClientText text={title} />
      </h1>
      {status}
      <div class="bar end grow">{children}</div>
    </div>
  );
}

/** One figure, inside a `<dl class="stats">`. */
export function Stat({ label, children }: { label: string; children: ComponentChildren }) {
  return (
    <div>
      <dt>{label}</dt>
      <dd>{children}</dd>
    </div>
  );
}

/** Names with their values. */
export function DetailList({ details }: { details: Readonly<Record<string, ComponentChildren>> }) {
  return (
    <dl class="details">
      {Object.entries(details).map(([label, value]) => (
        <Stat key={label} label={label}>
          {value}
        </Stat>
      ))}
    </dl>
  );
}

/** Details beside a list, or over it on a small screen. It has the focus while it is open. */
export function SidePanel(props: {
  title: string;
  tools?: ComponentChildren;
  onClose: () => void;
  children: ComponentChildren;
}) {
  const panel = useRef<HTMLElement>(null);
  useShortcuts({ Escape: props.onClose });
  useLayoutEffect(() => {
    const opener = document.activeElement;
    panel.current?.focus({ preventScroll: true });
    return () => {
      if (opener instanceof HTMLElement) opener.focus({ preventScroll: true });
    };
  }, []);
  return (
    <section ref={panel} class="card panel stack" aria-label={props.title} tabIndex={-1}>
      <div class="bar">
        <h2 class="grow">{props.title}</h2>
        {props.tools}
        <Button variant="icon" icon="close" label="Close" onClick={props.onClose} />
      </div>
      {props.children}
    </section>
  );
}

/** A share from 0 to 1, beside the figure that says the same. */
export function Meter({ share, isAlarming }: { share: number; isAlarming?: boolean }) {
  return (
    <span class="meter" data-tone={isAlarming ? "bad" : "good"}>
      <span style={{ width: `${100 * share || 0}%` }} />
    </span>
  );
}

/** A line from zero to `top` or the trend's highest value, stretched to its box. */
export function TrendLine(props: { trend: Trend; top?: number }) {
  const { trend } = props;
  const startMs = trend[0]?.atMs ?? 0;
  const spanMs = (trend.at(-1)?.atMs ?? 0) - startMs || 1;
  const top = props.top ?? Math.max(1, ...trend.map(({ value }) => value));
  const y = (value = 0): number => 100 - (100 * value) / top;
  const steps = trend.map(({ atMs, value }) => `L${(100 * (atMs - startMs)) / spanMs} ${y(value)}`);
  const line = `M0 ${y(trend[0]?.value)}${steps.join("")}H100`;
  return (
    <svg class="trend" viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
      <path class="area" d={`${line}V100H0z`} />
      <path class="line" d={line} />
    </svg>
  );
}
