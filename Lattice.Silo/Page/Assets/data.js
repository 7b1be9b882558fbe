// The data tab: a page of keys and one record, read every second while visible. The address has the state, so links and Back work.

import { el, show } from "./dom.js";
import { bytes, duration } from "./format.js";
import { findGroups } from "./grains.js";
import { formatsOf, keyHex, keyText } from "./values.js";

const PAUSE_MS = 1000;
const GROUPS_PAUSE_MS = 30000;
const TIMEOUT_MS = 10000;

const part = id => document.getElementById(id);
const state = () => Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
const address = changes => `#${new URLSearchParams(Object.entries({ ...state(), ...changes }).filter(([, value]) => value))}`;
const link = (text, changes, isCurrent) => el("a", { href: address(changes), "aria-current": isCurrent && "true" }, text);
const timeToLive = record => record.lease ? `lease ${record.lease}` : record.ttlSeconds === undefined ? "none" : duration(record.ttlSeconds);
const fact = (name, value) => el("div", null, el("dt", null, name), el("dd", null, value));
const note = text => el("p", { class: "quiet" }, text);

// For each page of keys that followed another one, the key at which the page before it begins.
const previous = new Map();

let latest = 0;
let next = 0;
let hasEtcd = false;
let shownKey;

async function read(query) {
  const answer = await fetch(`../api/data?${new URLSearchParams(query)}`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
  if (!answer.ok) {
    throw new Error(await answer.text());
  }

  const report = await answer.json();
  hasEtcd = report.hasEtcd;
  return report;
}

async function refresh() {
  clearTimeout(next);
  if (document.hidden) {
    return;
  }

  const request = ++latest;
  const { prefix = "", from = "", space = "", key, format } = state();
  const isGrouped = space === "grains";
  const [list, one] = await Promise.allSettled([
    isGrouped ? findGroups(read, keyHex(prefix), from) : read({ prefix: keyHex(prefix), from, space }),
    key && read({ key, space }),
  ]);
  if (request !== latest) {
    return;
  }

  const failure = list.reason ?? one.reason;
  next = setTimeout(refresh, isGrouped && !failure ? GROUPS_PAUSE_MS : PAUSE_MS);
  show(part("notice"), failure && el("p", { class: "notice" }, failure.name === "Error" ? failure.message : "The node does not answer."));
  show(part("spaces"), spaces(space));
  show(part("keys"), list.value
    ? [pages(list.value, from), isGrouped ? groups(list.value) : keys(list.value, key)]
    : note("Not available."));
  show(part("record"), one.value
    ? [el("h3", null, keyText(key)), details(one.value.records[0], format)]
    : note(failure ? "Not available." : "Select a key."));

  // On a narrow screen, the record is below the keys.
  if (key && key !== shownKey) {
    part("record").scrollIntoView({ block: "nearest" });
  }

  shownKey = key;
}

function spaces(selected) {
  const names = [["Records", ""], ["Grain states", "grains"], ...hasEtcd || selected === "etcd" ? [["etcd keys", "etcd"]] : []];
  return el("nav", { class: "tabs", "aria-label": "Key space" },
    names.map(([name, space]) => link(name, { space, from: "", key: "" }, space === selected)));
}

/** All links stay in their places, so the one that was used keeps the focus. */
function pages(page, from) {
  const { space, prefix } = state();
  const nameOf = first => JSON.stringify([space, prefix, first]);
  const step = (text, to) => el("a", { href: address({ from: to ?? from }), "aria-disabled": to === undefined && "true" }, text);
  if (page.next) {
    previous.set(nameOf(page.next), from);
  }

  return (from || page.next) && el("p", null,
    step("First page", from ? "" : undefined), step("Previous page", previous.get(nameOf(from))), step("Next page", page.next ?? undefined));
}

function groups(page) {
  return page.groups.length === 0 ? note(page.next ? "No grain states so far." : "No grain states.") : el("table", null,
    el("thead", null, el("tr", null, ["Service", "State", "Grain type"].map(name => el("th", { scope: "col" }, name)))),
    el("tbody", null, page.groups.map(({ names: [service, name, type], prefix }) => el("tr", null,
      el("td", null, service), el("td", null, name), el("td", null, link(type, { space: "", prefix, from: "" }))))));
}

function keys(page, selected) {
  return page.records.length === 0 ? note("No records.") : el("table", null,
    el("thead", null, el("tr", null,
      el("th", { scope: "col" }, "Key"),
      ["Revision", "Time to live"].map(name => el("th", { scope: "col", class: "number" }, name)))),
    el("tbody", null, page.records.map(record => el("tr", null,
      el("td", null, link(keyText(record.key), { key: record.key }, record.key === selected)),
      el("td", { class: "number" }, record.revision),
      el("td", { class: "number" }, timeToLive(record))))));
}

function details(record, wanted) {
  if (!record) {
    return note("The record does not exist.");
  }

  const shown = record.value.length / 2;
  const formats = formatsOf(record.value, shown < record.bytes);
  const [format, content] = formats.find(([name]) => name === wanted) ?? formats[0];
  return [
    el("dl", { class: "facts" },
      fact("Revision", record.revision), fact("Time to live", timeToLive(record)), fact("Size", bytes(record.bytes))),
    el("nav", { class: "tabs", "aria-label": "Format" }, formats.map(([name]) => link(name, { format: name }, name === format))),
    el("pre", { class: format.toLowerCase(), tabindex: 0 }, content),
    record.isDecoded && note("This data of a grain is stored compressed, or in several records."),
    shown < record.bytes && note(`The first ${bytes(shown)}. 'lattice ${record.isDecoded ? "grains show" : "get"}' prints the whole value.`),
  ];
}

function navigate() {
  part("prefix").value = state().prefix ?? "";
  refresh();
}

part("prefix").addEventListener("input", event => {
  history.replaceState(null, "", address({ prefix: event.target.value, from: "" }));
  refresh();
});
addEventListener("hashchange", navigate);
document.addEventListener("visibilitychange", refresh);

navigate();
