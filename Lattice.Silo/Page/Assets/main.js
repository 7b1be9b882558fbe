// Requests the cluster's status from this node twice a second while the page is visible, and updates all parts of the page.

import { showConnections } from "./connections.js";
import { showEvents } from "./events.js";
import { showGroups } from "./groups.js";
import { History } from "./history.js";
import { showLoad } from "./load.js";
import { showNodes } from "./nodes.js";
import { showNotice, showRejection } from "./notice.js";
import { showOperations } from "./operations.js";
import { showUsage } from "./usage.js";
import { showVerdict } from "./verdict.js";
import { showVerification } from "./verification.js";

const PAUSE_MS = 500;
const TIMEOUT_MS = 3000;

const history = new History();
let last = null;
let answeredAt = Date.now();
let isSilent = false;
let isCurrent = false;
let rejection = null;
let isLooking = false;
let next = 0;

class Rejection extends Error {
  constructor(status) {
    super(`HTTP ${status}`);
    this.status = status;
  }
}

async function ask() {
  const answer = await fetch(`api/cluster?after=${history.askAfter()}`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
  if (answer.status === 401 || answer.status === 403) {
    throw new Rejection(answer.status);
  }

  if (!answer.ok) {
    throw new Error(await answer.text());
  }

  return answer.json();
}

async function look() {
  if (isLooking || document.hidden) {
    return;
  }

  isLooking = true;
  rejection = null;
  clearTimeout(next);
  try {
    last = await ask();
    history.add(last);
    [answeredAt, isSilent] = [Date.now(), false];
  } catch (failure) {
    // The node rejects the token, has stopped, hangs or is starting. The page shows this and retries.
    rejection = failure instanceof Rejection ? failure.status : null;
    isSilent = true;
    console.info(`The node did not answer: ${failure.message}`);
  }

  isLooking = false;
  isCurrent = !isSilent && !document.hidden;
  // The node logs each rejection, so the page asks again only when it is reloaded or becomes visible.
  next = rejection === null ? setTimeout(look, PAUSE_MS) : 0;
  render();
}

function render() {
  if (rejection === null) {
    showNotice(document.getElementById("notice"), last, isSilent ? answeredAt : null);
  } else {
    showRejection(document.getElementById("notice"), rejection);
  }
  if (last === null) {
    return;
  }

  showVerdict(last, !isCurrent);
  showNodes(document.getElementById("nodes"), last, history);
  showLoad(document.getElementById("load"), last, history);
  showGroups(document.getElementById("groups"), last);
  showUsage(document.getElementById("usage"), last);
  showVerification(document.getElementById("verification"), last);
  showOperations(document.getElementById("operations"), last);
  showEvents(document.getElementById("events"), last);
  showConnections(document.getElementById("links"), last);
}

// There are no requests while the page is hidden, so its verdict holds only after the next answer.
document.addEventListener("visibilitychange", () => {
  isCurrent = false;
  render();
  look();
});

look();
