// Page header: name, health and quorum of the cluster, and the node that reports them.

import { el, show } from "./dom.js";
import { clock } from "./format.js";

const SIGNS = { Healthy: ["✓", ""], Degraded: ["!", "warn"], Unavailable: ["✕", "bad"] };

export function showVerdict(report, isOld) {
  const { cluster, health } = report.status;
  const [sign, kind] = isOld ? ["?", "warn"] : SIGNS[health] ?? ["?", "warn"];
  const word = isOld ? "Unknown" : health;
  document.title = document.hidden ? cluster : `${sign} ${cluster}: ${word}`;
  show(document.getElementById("cluster"), cluster);
  show(document.getElementById("health"), el("span", { class: `state ${kind}` }, el("span", { "aria-hidden": "true" }, `${sign} `), word));
  show(document.getElementById("majority"), isOld ? "" : [report.majority, ...report.status.problems, ...report.status.securityWarnings].join(" · "));
  show(document.getElementById("seen"), `Seen from node ${report.node}, ${clock(report.at)}`);
}
