// The applications tab: what the Orleans providers of each application do, read every few seconds while visible.

import { el, show } from "./dom.js";
import { count, duration, moment } from "./format.js";

const PAUSE_MS = 3000;
const TIMEOUT_MS = 10000;
const OLD_SECONDS = 10;
const LATE_SECONDS = 60;

const part = id => document.getElementById(id);
const note = text => el("p", { class: "quiet" }, text);
const notice = text => el("p", { class: "notice" }, text);
const figure = (value, isBad) => el("td", { class: isBad ? "number bad-text" : "number" }, value === undefined ? "–" : count(value));
const word = (text, isBad) => el("td", { class: isBad && "bad-text" }, text);
const time = at => at ? moment(at) : "–";

let next = 0;

async function refresh() {
  clearTimeout(next);
  if (document.hidden) {
    return;
  }

  try {
    const answer = await fetch("../api/applications", { signal: AbortSignal.timeout(TIMEOUT_MS) });
    if (!answer.ok) {
      throw new Error(await answer.text());
    }

    showReport(await answer.json());
  } catch (failure) {
    show(part("notice"), notice(failure.name === "Error" ? failure.message : "The node does not answer."));
    show(part("applications"));
  }

  clearTimeout(next);
  next = setTimeout(refresh, PAUSE_MS);
}

function showReport({ applications, problems, mirrors, isComplete, hidden, ageSeconds }) {
  show(part("notice"),
    ageSeconds >= OLD_SECONDS && notice(`These figures were read ${duration(ageSeconds)} ago.`),
    problems.map(({ service, reason }) => notice(`The records of the application ${service} cannot be read. ${reason}`)));
  show(part("applications"),
    applications.map(application),
    table("Mirrors in PostgreSQL", ["Mirror", "Source", "Lag", "Last match", "#Repaired rows", "#Rows as bytes"], mirrors.map(mirror)),
    !isComplete && note("The search for applications has not passed all keys."),
    isComplete && applications.length === 0 && note("No Orleans application has stored its layout here."),
    hidden && applications.length > 0 && note(`Texts of warnings, errors of dead letters, obstacles of indexes and names of reminders are left out. ${hidden}`));
}

function application({ service, silos, states, indexes, streams, reminders, warnings }) {
  return el("section", { "data-service": service },
    el("h2", null, service),
    warnings.map(text => notice(text || "A silo has logged a warning about a class that may lose data.")),
    silos.length === 0 && note("No silo is running."),
    table("Silos", ["Address", "Cluster", "Program"], silos.map(silo => [silo.address, silo.cluster, silo.application])),
    table("States", ["State", "Grain type", "Storage", "#Records"],
      states.map(state => [state.name, state.grain, state.storage || `(${state.kind})`, figure(state.records)])),
    table("Indexes", ["Index", "Class", "Storage", "Unique", "Phase", "Obstacle"], indexes.map(index =>
      [index.name, index.type, index.storage, index.unique ? "yes" : "no", word(index.phase, index.phase !== "complete"), index.obstacle])),
    streams.map(provider),
    table("Reminders", ["Name", "Grain type", "#Reminders"],
      (reminders ?? []).map(kind => [kind.name ?? "–", kind.grain, figure(kind.count)])));
}

function mirror({ name, source, copying, lagSeconds, matchAgeSeconds, differences, keptAsBytes }) {
  return [
    name, source, word(duration(lagSeconds) + (copying ? ", copying" : ""), lagSeconds >= LATE_SECONDS),
    matchAgeSeconds === undefined ? "none yet" : `${duration(matchAgeSeconds)} ago`, figure(differences, differences > 0), figure(keptAsBytes),
  ];
}

function provider({ provider: name, queueCount, phase, queues, deadLetters }) {
  return [
    table(`Stream provider ${name}: ${queueCount} queues, ${phase}`, ["Queue", "#Waiting events", "Oldest event", "#Dead letters", "Absent subscribers"],
      queues.map(queue => [
        queue.number, figure(queue.length), time(queue.oldestEvent), figure(queue.deadLetters, queue.deadLetters > 0),
        word(queue.behind.join(", "), true),
      ])),
    table(`First dead letters of ${name}`, ["Time", "Stream", "Subscriber", "Error"],
      deadLetters.map(letter => [time(letter.at), letter.stream, letter.subscriber, letter.error ?? "unknown"])),
  ];
}

/** A heading that begins with # is that of numbers. Returns nothing without rows. */
function table(title, headings, rows) {
  return rows.length > 0 && [
    el("h3", null, title),
    el("div", { class: "scroll panel", tabindex: 0, role: "region", "aria-label": title }, el("table", null,
      el("thead", null, el("tr", null,
        headings.map(heading => el("th", { scope: "col", class: heading.startsWith("#") && "number" }, heading.replace("#", ""))))),
      el("tbody", null, rows.map(cells => el("tr", null, cells.map(cell => cell instanceof Node ? cell : word(cell))))))),
  ];
}

document.addEventListener("visibilitychange", refresh);
refresh();
