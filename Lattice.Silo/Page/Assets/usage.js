// Records, bytes and requests of each token, with its quotas.

import { el, show } from "./dom.js";
import { bytes, count, rate } from "./format.js";

export function showUsage(container, { usage }) {
  container.parentElement.hidden = !usage;
  container.className = "scroll panel";
  container.tabIndex = 0;
  container.setAttribute("role", "region");
  container.setAttribute("aria-labelledby", "usage-title");
  show(container,
    el("table", null,
      el("thead", null, el("tr", null,
        el("th", { scope: "col" }, "Token"),
        ["Records", "Size", "Size in etcd", "Requests", "Rejected by a quota"].map(title => el("th", { scope: "col", class: "number" }, title)))),
      el("tbody", null, (usage?.applications ?? []).map(row))),
    usage?.isComplete === false ? el("p", { class: "quiet" }, "A node did not answer or is still counting. The figures may be too low.") : null);
}

function row(application) {
  return el("tr", { "data-token": application.name },
    el("th", { scope: "row" }, application.name),
    cell(application.records, null, count),
    cell(application.bytes, application.quotaBytes, bytes),
    cell(application.etcdBytes, typeof application.etcdBytes === "number" ? application.quotaBytes : null, bytes),
    cell(application.requestsPerSecond, application.quotaRequests, rate),
    cell(application.rejected, null, count));
}

function cell(value, quota, format) {
  return el("td", { class: quota && value >= quota ? "number bad-text" : "number" },
    typeof value === "number" ? format(value) : "–",
    quota ? ` of ${format(quota)}` : null);
}
