// Messages for the time in which the node that serves the page does not answer, or rejects the token.

import { el, show } from "./dom.js";
import { clock } from "./format.js";

// After a shorter interruption, the next response updates the page.
const PATIENCE_MS = 1500;

/** silentSince is the time of the last answer, or null if the last request got one. */
export function showNotice(container, last, silentSince) {
  if (silentSince === null || Date.now() - silentSince < PATIENCE_MS) {
    show(container);
    return;
  }

  if (last === null) {
    show(container, el("p", { class: "notice" },
      "This node does not answer. It may be starting or stopping. The page retries automatically."));
    return;
  }

  const others = last.loads.filter(load => load.node !== last.node && load.page !== "");
  show(container, el("p", { class: "notice" },
    el("strong", null, `Node ${last.node} has not answered since ${clock(silentSince)}.`),
    ` The data below is from ${clock(last.at)} and may be outdated.`,
    others.length === 0 ? "" : " Status pages of other nodes: ",
    others.map((load, i) => [i > 0 ? ", " : "", el("a", { href: `${location.protocol}//${load.page}/` }, `node ${load.node}`)]).flat()));
}

export function showRejection(container, status) {
  show(container, el("p", { class: "notice" }, status === 403
    ? "This token has no role, so it may not see the cluster's status. The Data tab shows the records of its grants."
    : "This node no longer accepts the token. Reload the page to log in with another one."));
}
