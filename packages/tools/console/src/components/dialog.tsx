import { CodedError } from "@stratalog/base";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useAction, useLoaded } from "../browser/loading.ts";
import { Observable, useObserved } from "../browser/observable.ts";
import { route } from "../browser/route.ts";
import { clusterName } from "./cluster-name.ts";
import { Button, TextField } from "./controls.tsx";
import { ErrorNote } from "./notes.tsx";

/** How often an open dialog loads what it shows. */
export const DIALOG_POLL_MS = 2_000;

const shown = new Observable<ComponentChildren>(null);

/** Shows a `Dialog` until it closes or the route changes. */
export function openDialog(dialog: ComponentChildren): void {
  shown.set(dialog);
}

export function closeDialog(): void {
  // Closing the element, unlike removing it, returns the focus to where it was.
  document.querySelector("dialog")?.close();
  shown.set(null);
}

export function DialogHost() {
  useLayoutEffect(() => route.listen(closeDialog), []);
  return <>{useObserved(shown)}</>;
}

export function Dialog({ title, children }: { title: string; children: ComponentChildren }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    dialog.current?.showModal();
    dialog.current?.querySelector<HTMLElement>("input, select")?.focus();
  }, []);
  return (
    <dialog ref={dialog} aria-label={title} onCancel={closeDialog}>
      <div class="stack">
        <div class="bar">
          <h2 class="grow">{title}</h2>
          <Button variant="icon" icon="close" label="Close" onClick={closeDialog} />
        </div>
        {children}
      </div>
    </dialog>
  );
}

/** The present state of what a dialog changes. */
export interface Subject<T> {
  readonly state: T;
  /** Why the state cannot be loaded, for example because it is gone. */
  readonly error: CodedError | undefined;
  /** Loads the state once more, and rejects if the change would no longer be the one shown. */
  readonly confirm: () => Promise<void>;
}

/**
 * Keeps a dialog's subject current, beginning with the state that its page showed. `load` rejects
 * once the subject is gone. `basisOf` gives the part of the state that the change is planned from.
 *
 * The request should carry that part as a condition, because only the broker can exclude a race.
 * `confirm` covers changes that have no condition.
 */
export function useSubject<T>(
  opened: T,
  load: () => Promise<T>,
  basisOf: (state: T) => unknown = () => null,
): Subject<T> {
  const { data: state = opened, error } = useLoaded(load, [], DIALOG_POLL_MS);
  const confirm = async (): Promise<void> => {
    if (JSON.stringify(basisOf(await load())) === JSON.stringify(basisOf(state))) return;
    const message = "this has changed in the meantime, so nothing was done. Check it again";
    throw new CodedError("STATE_CHANGED", message);
  };
  return { state, error, confirm };
}

interface FormProps {
  title: string;
  /** What the dialog changes. The dialog cannot be submitted while that has an error. */
  subject?: Subject<unknown>;
  /** Why the subject's present state does not allow the change. */
  obstacle?: CodedError | undefined;
  verb: string;
  isReady?: boolean;
  isDangerous?: boolean;
  /** What the cancelling button says, where "Cancel" would be ambiguous. */
  closeLabel?: string;
  /** What the cancelling button says while `submit` runs, if that stops it. */
  stopLabel?: string;
  submit: () => Promise<unknown>;
  children: ComponentChildren;
}

/** A dialog that closes when `submit` succeeds, and else shows its error. */
export function FormDialog({
  title,
  subject,
  obstacle: ofState,
  verb,
  isReady = true,
  isDangerous,
  closeLabel = "Cancel",
  stopLabel = "Close",
  submit,
  children,
}: FormProps) {
  const action = useAction();
  const form = useRef<HTMLFormElement>(null);
  const obstacle = subject?.error ?? ofState;
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    action.run(async () => {
      await subject?.confirm();
      // A dialog that was closed during the check must not make its change.
      if (form.current !== null) await submit();
      if (form.current !== null) closeDialog();
    });
  };
  return (
    <Dialog title={title}>
      <form ref={form} class="stack" onSubmit={onSubmit}>
        <p class="subtitle">
          on cluster <b>{clusterName()}</b>
        </p>
        <ErrorNote error={obstacle} />
        {children}
        {action.error?.message !== obstacle?.message && <ErrorNote error={action.error} />}
        {action.error?.outcomeUnknown && (
          <p>It may have taken effect. Check before you try again.</p>
        )}
        <div class="bar end">
          <Button label={action.isBusy ? stopLabel : closeLabel} onClick={closeDialog} />
          <button
            type="submit"
            class="button"
            data-variant={isDangerous ? "danger" : "primary"}
            disabled={!isReady || obstacle !== undefined || action.isBusy}
          >
            {verb}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

/** Deletes something after its name was typed. */
export function DeleteDialog(
  props: Pick<FormProps, "obstacle"> & {
    subject: Subject<unknown>;
    name: string;
    loss: string;
    /** How to undo the deletion, if that is possible. */
    undo?: ComponentChildren;
    submit: () => Promise<void>;
  },
) {
  const [typed, setTyped] = useState("");
  return (
    <FormDialog
      title={`Delete ${props.name}`}
      subject={props.subject}
      obstacle={props.obstacle}
      verb="Delete"
      isDangerous
      isReady={typed === props.name}
      submit={props.submit}
    >
      <p>
        This deletes {props.loss}
        {props.undo ? "." : ", and cannot be undone."}
      </p>
      {props.undo}
      <TextField label="Type its name to confirm" value={typed} onChange={setTyped} />
    </FormDialog>
  );
}
