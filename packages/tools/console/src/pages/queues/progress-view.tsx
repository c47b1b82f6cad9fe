import { indentJson, isJson } from "../../core/json-text.ts";
import { Meter } from "../../components/layout.tsx";
import { ClientText, ColouredJson } from "../../components/texts.tsx";

const PREVIEW_LENGTH = 60;

/** A number from 0 to 1 is a share. Any other could be a percentage or a count, so it stays as it is. */
export function ProgressView({ json, isBrief }: { json: string; isBrief?: boolean }) {
  const share = Number(json);
  if (share >= 0 && share <= 1) {
    return (
      <div class="progress" title={`Reported as ${share}`}>
        <Meter share={share} />
        <small>{share === 1 ? 100 : Math.min(99, Math.round(100 * share))}%</small>
      </div>
    );
  }
  if (isBrief) {
    return (
      <small>
        progress{" "}
        <span class="mono">
          <ClientText text={json} lengthMax={PREVIEW_LENGTH} />
        </span>
      </small>
    );
  }
  return (
    <div class="mono progress-json">
      {isJson(json) ? <ColouredJson json={indentJson(json)} /> : <ClientText text={json} />}
    </div>
  );
}
