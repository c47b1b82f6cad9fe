/** The page that lists a customer's events as they happen. */
export const PAGE = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>Your orders</title>
<style>body { font: 1rem/1.6 system-ui; max-width: 36rem; margin: 2rem auto; padding: 0 1rem }</style>
<h1>Your orders</h1>
<p id="state" role="status">Connecting…</p>
<ol id="events"></ol>
<script type="module">
  const [state, list] = document.querySelectorAll("#state, #events");
  let cursor = "";
  function listen() {
    const events = new EventSource("/events?" + new URLSearchParams({ cursor }));
    events.addEventListener("message", ({ data, lastEventId }) => {
      cursor = lastEventId;
      const { type, order } = JSON.parse(data).value ?? {};
      if (type === undefined) return list.replaceChildren(); // The customer was deleted.
      list.appendChild(document.createElement("li")).textContent = order + " was " + type;
    });
    events.addEventListener("cursor", ({ lastEventId }) => (cursor = lastEventId));
    events.addEventListener("caughtUp", () => (state.textContent = "Live"));
    events.addEventListener("problem", ({ data }) => {
      if (JSON.parse(data).status === 410) location.reload(); // The cursor is unusable.
    });
    events.addEventListener("error", () => {
      state.textContent = "Reconnecting…";
      if (events.readyState === EventSource.CLOSED) setTimeout(listen, 2000);
    });
  }
  listen();
</script>
`;
