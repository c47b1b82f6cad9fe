import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useAction } from "../browser/loading.ts";
import { Observable, useObserved } from "../browser/observable.ts";
import { route } from "../browser/route.ts";
import { clusterName } from "./cluster-name.ts";
import { Button, TextField } from "./controls.tsx";
import { ErrorNote } from "./notes.tsx";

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

interface FormProps {
  title: string;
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
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    action.run(async () => {
      await submit();
      if (form.current !== null) closeDialog();
    });
  };
  return (
    <Dialog title={title}>
      <form ref={form} class="stack" onSubmit={onSubmit}>
        <p class="subtitle">
          on cluster <b>{clusterName()}</b>
        </p>
        {children}
        <ErrorNote error={action.error} />
        {action.error?.outcomeUnknown && (
          <p>It may have taken effect. Check before you try again.</p>
        )}
        <div class="bar end">
          <Button label={action.isBusy ? stopLabel : closeLabel} onClick={closeDialog} />
          <button
            type="submit"
            class="button"
            data-variant={isDangerous ? "danger" : "primary"}
            disabled={!isReady || action.isBusy}
          >
            {verb}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

/** Deletes something after its name was typed. */
export function DeleteDialog(props: {
  name: string;
  loss: string;
  /** How to undo the deletion, if that is possible. */
  undo?: ComponentChildren;
  submit: () => Promise<void>;
}) {
  const [typed, setTyped] = useState("");
  return (
    <FormDialog
      title={`Delete ${props.name}`}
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
