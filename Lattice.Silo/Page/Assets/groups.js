// Groups: the leader, size and moves, and the lag of each replica.

import { el, show } from "./dom.js";
import { bytes, count, groupName } from "./format.js";

export function showGroups(container, report) {
  const { nodes, placement } = report.status;
  const placed = new Map((placement?.groups ?? []).map(g => [g.group, g]));
  const numbers = [...new Set([...placed.keys(), ...nodes.flatMap(node => node.groups.map(g => g.group))])].sort((a, b) => a - b);
  container.className = "scroll panel";
  container.tabIndex = 0;
  container.setAttribute("role", "region");
  container.setAttribute("aria-labelledby", "groups-title");
  show(container, numbers.length === 0
    ? el("p", null, "No groups are known.")
    : el("table", null,
      el("thead", null, el("tr", null,
        el("th", { scope: "col" }, "Group"),
        el("th", { scope: "col" }, "Leader"),
        el("th", { scope: "col", class: "number" }, "Term"),
        el("th", { scope: "col", class: "number" }, "Commit"),
        el("th", { scope: "col", class: "number" }, "Size"),
        nodes.map(node => el("th", { scope: "col" }, `Node ${node.node}${node.zone ? ` (${node.zone})` : ""}`)))),
      el("tbody", null, numbers.map(number => row(number, nodes, placed.get(number))))));
}

function row(number, nodes, placed) {
  const replicas = nodes.map(node => node.groups.find(g => g.group === number) ?? null);
  const leader = nodes
    .map((node, i) => ({ node: node.node, replica: replicas[i] }))
    .filter(r => r.replica?.role === "Leader")
    .sort((a, b) => b.replica.term - a.replica.term)[0];
  const known = replicas.filter(r => r !== null);
  const commit = leader?.replica.commit ?? Math.max(0, ...known.map(r => r.commit));
  return el("tr", { "data-group": number, "data-leader": leader?.node ?? 0 },
    el("th", { scope: "row" }, groupName(number), moves(placed)),
    el("td", null, leader ? `node ${leader.node}` : el("span", { class: "bad-text" }, "none")),
    el("td", { class: "number" }, count(Math.max(0, ...known.map(r => r.term)))),
    el("td", { class: "number" }, count(commit)),
    el("td", { class: "number" }, placed ? bytes(placed.bytes) : ""),
    replicas.map(replica => el("td", null, replica === null ? el("span", { class: "quiet" }, "–") : told(replica, commit))));
}

/** Returns where the group or its slots move; null if they stay. */
function moves(placed) {
  const words = [
    placed?.movesTo.length > 0 && `moves to nodes ${placed.movesTo.join(", ")}`,
    placed?.slotsMoveTo > 0 && `slots move to group ${placed.slotsMoveTo}`,
  ].filter(Boolean);
  return words.length > 0 ? el("span", { class: "quiet" }, ` ${words.join("; ")}`) : null;
}

function told(replica, commit) {
  const behind = Math.max(0, commit - replica.applied);
  return [replica.role, el("span", { class: "quiet" }, `lag ${count(behind)}`), doubt(replica)];
}

/** Returns why a replica's state is not trusted; null in the normal case. */
function doubt(replica) {
  const words = {
    Unproven: "not confirmed yet",
    Arbitrating: "differs, asking all replicas",
    NoMajority: "differs, no majority",
    Diverged: "diverged",
  };
  return replica.verification in words ? el("span", { class: "bad-text" }, ` ${words[replica.verification]}`) : null;
}
