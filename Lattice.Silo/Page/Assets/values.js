// Formats keys and values, which arrive in hexadecimal.

const BYTES_PER_LINE = 16;
const MAX_INDENT = 20;

// Follows a grain's state in its record.
const STATE_TRAILER = /\n1\+0 [0-9a-f]{16}$/;

const pair = byte => byte.toString(16).padStart(2, "0");
const bytesOf = hex => Uint8Array.from(hex.match(/../g) ?? [], digits => parseInt(digits, 16));

export const hexOf = text => Array.from(new TextEncoder().encode(text), pair).join("");

/** A key as it can be typed: \xff stands for a byte that is no printable text. */
export function keyText(hex) {
  const characters = hex.match(/[cd].[89ab].|e.(?:[89ab].){2}|f.(?:[89ab].){3}|../g) ?? [];
  const isEscape = at => characters[at] === hexOf("\\") && characters[at + 1] === hexOf("x");
  return characters.map((character, at) => {
    const text = textOf(character);
    return text && !/\p{C}/u.test(text) && !isEscape(at) ? text : character.replace(/../g, "\\x$&");
  }).join("");
}

/** The reverse of keyText. */
export const keyHex = text => text.split(/\\x([0-9a-f]{2})/i).map((part, i) => i % 2 === 1 ? part.toLowerCase() : hexOf(part)).join("");

/** The formats in which a value can be shown, the best one first. */
export function formatsOf(hex, isCut) {
  const text = textOf(hex, isCut);
  return [["JSON", text === null || isCut ? null : jsonOf(text.replace(STATE_TRAILER, ""))], ["Text", text], ["Hex", dump(bytesOf(hex))]]
    .filter(([, content]) => content !== null);
}

/** Returns null for binary data. A cut value may end within a character. */
function textOf(hex, isCut = false) {
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(bytesOf(hex), { stream: isCut });
    return /[\0-\x08\x0e-\x1f]/.test(text) ? null : text;
  } catch {
    return null;
  }
}

/** Indents the original tokens. Printing the parsed value would round large numbers. */
function jsonOf(text) {
  try {
    JSON.parse(text);
  } catch {
    return null;
  }

  let depth = 0;
  const line = change => `\n${"  ".repeat(Math.min(depth += change, MAX_INDENT))}`;
  return text.replace(/"(?:[^"\\]|\\.)*"|\{\}|\[\]|[{}[\],:]|\s+/g, token => {
    switch (token) {
      case "{": case "[": return token + line(1);
      case "}": case "]": return line(-1) + token;
      case ",": return token + line(0);
      case ":": return ": ";
      default: return token.trim();
    }
  });
}

function dump(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += BYTES_PER_LINE) {
    const part = [...bytes.subarray(at, at + BYTES_PER_LINE)];
    const letters = part.map(byte => byte >= 32 && byte < 127 ? String.fromCharCode(byte) : ".").join("");
    lines.push(`${at.toString(16).padStart(4, "0")}  ${part.map(pair).join(" ").padEnd(3 * BYTES_PER_LINE)} ${letters}`);
  }

  return lines.join("\n");
}
