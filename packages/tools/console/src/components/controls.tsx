import type { ComponentChildren } from "preact";
import { useId, useRef, useState } from "preact/hooks";
import { browserTimers } from "../browser/browser-time.ts";
import { parameter, setParameters } from "../browser/route.ts";
import { useShortcuts } from "../browser/shortcuts.ts";
import { copyText } from "../browser/take-out.ts";
import { apiSession } from "../data/api.ts";
import { may, rightText, type RequiredPermission } from "../data/session.ts";
import { Icon, type IconName } from "./icon.tsx";

const COPIED_MS = 1_500;

export interface ButtonProps {
  label: string;
  icon?: IconName;
  /** "icon" shows the icon alone. */
  variant?: "primary" | "danger" | "quiet" | "icon";
  isDisabled?: boolean;
  isPressed?: boolean;
  /** A read-only console leaves the button out. */
  changesCluster?: boolean;
  /** Without these rights the button is disabled, and its title says why. */
  needs?: readonly RequiredPermission[];
  onClick: () => void;
}

export function Button({
  label,
  icon,
  variant,
  isDisabled,
  isPressed,
  changesCluster,
  needs,
  onClick,
}: ButtonProps) {
  if (changesCluster === true && apiSession.isReadOnly) return null;
  const missing = needs?.find((permission) => !may(...permission));
  const name = variant === "icon" ? label : undefined;
  return (
    <button
      type="button"
      class="button"
      data-variant={variant}
      title={missing ? `Needs ${rightText(...missing)}` : name}
      aria-label={name}
      aria-pressed={isPressed}
      disabled={isDisabled === true || missing !== undefined}
      onClick={onClick}
    >
      {icon && <Icon name={icon} />}
      {variant !== "icon" && label}
    </button>
  );
}

export function CopyButton({ label, text }: { label: string; text: () => string }) {
  const [outcome, setOutcome] = useState<Pick<ButtonProps, "label" | "icon">>();
  const copy = (): void => {
    copyText(text()).then(
      () => setOutcome({ label: "Copied", icon: "check" }),
      () => setOutcome({ label: "The browser refused to copy", icon: "close" }),
    );
    browserTimers.after(COPIED_MS, () => setOutcome(undefined));
  };
  return <Button variant="icon" icon="copy" label={label} {...outcome} onClick={copy} />;
}

/** A few choices side by side. */
export function Segments<Choice extends string>(props: {
  label: string;
  choices: readonly Choice[];
  value: string;
  onChange: (choice: Choice) => void;
}) {
  return (
    <div class="segments" role="group" aria-label={props.label}>
      {props.choices.map((choice) => (
        <button
          key={choice}
          type="button"
          aria-pressed={choice === props.value}
          onClick={() => props.onChange(choice)}
        >
          {choice}
        </button>
      ))}
    </div>
  );
}

interface InputProps {
  label: string;
  value: string;
  onChange: (value: string) => void;
}

/** A list of choices, each a value and its text. */
export function Select({
  label,
  value,
  onChange,
  options,
}: InputProps & { options: readonly (readonly [string, string])[] }) {
  return (
    <select
      aria-label={label}
      value={value}
      onChange={(event) => onChange(event.currentTarget.value)}
    >
      {options.map(([choice, text]) => (
        <option key={choice} value={choice}>
          {text}
        </option>
      ))}
    </select>
  );
}

/** A labelled input of a form; with `rows`, of several lines. */
export function TextField(
  props: InputProps & {
    hint?: ComponentChildren;
    placeholder?: string;
    rows?: number;
    isNumber?: boolean;
    isSecret?: boolean;
    isRequired?: boolean;
    autocomplete?: "username" | "current-password";
    isDisabled?: boolean;
  },
) {
  const { label, value, hint, placeholder, rows } = props;
  const id = useId();
  const onInput = (event: { currentTarget: { value: string } }): void =>
    props.onChange(event.currentTarget.value);
  const shared = {
    id,
    value,
    placeholder,
    onInput,
    disabled: props.isDisabled,
    spellcheck: false,
    required: props.isRequired,
    autocapitalize: "off" as const,
    autocomplete: props.autocomplete ?? "off",
  };
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {rows === undefined ? (
        <input
          {...shared}
          {...(props.isSecret ? { type: "password" } : { type: "text" })}
          {...(props.isNumber && { inputmode: "numeric", pattern: "\\d{1,9}" })}
        />
      ) : (
        <textarea {...shared} rows={rows} />
      )}
      {hint && <small>{hint}</small>}
    </div>
  );
}

/** The page's search, which `/` reaches. */
export function SearchBox({
  label,
  value,
  onChange,
  placeholder,
}: InputProps & { placeholder?: string }) {
  const input = useRef<HTMLInputElement>(null);
  useShortcuts({ "/": () => input.current?.select() });
  return (
    <div class="search">
      <Icon name="search" />
      <input
        ref={input}
        type="search"
        aria-label={label}
        placeholder={placeholder ?? label}
        spellcheck={false}
        autocapitalize="off"
        value={value}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
    </div>
  );
}

/** A search by name, kept in the URL. */
export function NameSearch({ label }: { label: string }) {
  return (
    <SearchBox
      label={label}
      value={parameter("q")}
      onChange={(q) => setParameters({ q, page: undefined })}
    />
  );
}

/** Whether a name passes the page's `NameSearch`. */
export function isSearched(name: string): boolean {
  return name.toLowerCase().includes(parameter("q").trim().toLowerCase());
}
