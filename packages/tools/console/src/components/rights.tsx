import type { ComponentChildren } from "preact";
import { may, rightText, session, type RequiredPermission } from "../data/session.ts";
import { PageHead } from "./layout.tsx";
import { EmptyState } from "./notes.tsx";
import { ClientText } from "./texts.tsx";

/** Shows its children if the viewer has a right. Otherwise it names the right, and they load nothing. */
export function IfAllowed(props: {
  to: RequiredPermission;
  /** The heading, when the children are a whole page. */
  title?: string;
  children: ComponentChildren;
}) {
  if (may(...props.to)) return <>{props.children}</>;
  return (
    <>
      {props.title !== undefined && <PageHead title={props.title} />}
      <div class="card">
        <EmptyState title="You need another permission">
          <p>
            User {session.value.viewer?.user} lacks{" "}
            <b>
              <ClientText text={rightText(...props.to)} />
            </b>
            . An administrator of the cluster can grant it.
          </p>
        </EmptyState>
      </div>
    </>
  );
}

/** Stands for an empty list from which the brokers may have left things out. */
export function NoneVisible({ things }: { things: string }) {
  return (
    <EmptyState title={`No ${things} that you may see`}>
      <p>
        The list shows only what user {session.value.viewer?.user} has permission to see. An
        administrator of the cluster can grant more.
      </p>
    </EmptyState>
  );
}
