// Finds the groups of grain data, such as SERVICE/state/STATE/TYPE/, with about one request for each: it skips all other keys.

import { hexOf, keyText } from "./values.js";

const MAX_REQUESTS = 100;

// Keys are handled in hexadecimal, whose order is that of the bytes.
const SLASH = hexOf("/");
const AFTER_SLASH = hexOf("0");
const STATE = hexOf("state");
const BRACE = hexOf("{");
const FOLDERS = [hexOf("journals"), STATE, hexOf("transactions")];

/** Returns the groups from a key on, and the key at which to continue, if there may be more. */
export async function findGroups(read, prefix, from) {
  const groups = [];
  for (let requests = 0; requests < MAX_REQUESTS; requests++) {
    const page = await read({ prefix, from });
    for (const { key } of page.records) {
      if (key >= from) {
        const names = key.match(/../g).join(" ").split(SLASH).map(name => name.replaceAll(" ", ""));
        if (isOfGroup(names)) {
          const name = names[1] === STATE ? names[2] : names[2].slice(BRACE.length);
          groups.push({ names: [names[0], name, names[3]].map(keyText), prefix: keyText(names.slice(0, 4).join(SLASH) + SLASH) });
        }

        from = nextAfter(key, names);
      }
    }

    if (!page.next || !from.startsWith(prefix) && from > prefix) {
      return { groups };
    }

    from = from > page.next ? from : page.next;
  }

  return { groups, next: from };
}

function isOfGroup(names) {
  return names.length > 4 && FOLDERS.includes(names[1]) && (names[1] === STATE || names[2].startsWith(BRACE));
}

function nextAfter(key, names) {
  if (isOfGroup(names)) {
    return names.slice(0, 4).join(SLASH) + AFTER_SLASH;
  }

  if (names.length === 1 || FOLDERS.includes(names[1]) && names.length > 2) {
    return `${key}00`;
  }

  return FOLDERS.map(folder => names[0] + SLASH + folder + SLASH).find(start => key < start) ?? names[0] + AFTER_SLASH;
}
