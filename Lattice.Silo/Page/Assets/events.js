// What this node has seen since its start, together with the cluster's incidents.

import { el, show } from "./dom.js";
import { moment } from "./format.js";

export function showEvents(container, report) {
  const incidents = (report.incidents?.incidents ?? []).flatMap(incident => [
    { at: Date.parse(incident.at), text: `Incident: ${incident.message}` },
    ...incident.resolvedAt ? [{ at: Date.parse(incident.resolvedAt), text: `Incident resolved: ${incident.outcome}` }] : [],
  ]);
  const events = [...report.events, ...incidents].sort((a, b) => b.at - a.at);
  container.className = "panel";
  show(container, events.length === 0
    ? el("p", { class: "quiet" }, "No events since this node started.")
    : el("ul", { class: "events", tabindex: 0, "aria-labelledby": "events-title" },
      events.map(event => el("li", null, el("time", { class: "quiet" }, moment(event.at)), el("span", null, event.text)))));
}
