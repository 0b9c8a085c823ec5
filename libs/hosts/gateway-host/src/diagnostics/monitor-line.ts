const ESCAPES: Readonly<Record<string, string>> = {
  '\\': '\\\\',
  '"': '\\"',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\u0007': '\\a',
  '\b': '\\b',
};

/** The escaped form of each byte. */
const ESCAPED = Array.from(
  { length: 256 },
  (_, byte) => ESCAPES[String.fromCharCode(byte)] ?? `\\x${byte.toString(16).padStart(2, '0')}`,
);

/** Formats a command as Redis's MONITOR does. The result is printable ASCII. */
export function monitorLine(wallMs: number, database: number, address: string, words: readonly string[]): string {
  const micros = Math.floor(wallMs * 1000);
  const time = `${Math.floor(micros / 1e6)}.${String(micros % 1e6).padStart(6, '0')}`;
  return `${time} [${database} ${address}] ${words.map(quoted).join(' ')}`;
}

function quoted(word: string): string {
  return `"${word.replaceAll(/[^ -~]|["\\]/g, (char) => ESCAPED[char.charCodeAt(0)])}"`;
}
